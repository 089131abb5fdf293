//! A report on the connections to other nodes, for troubleshooting.

use std::net::Ipv4Addr;

/// State of the connections to other nodes, for troubleshooting.
#[derive(Clone, Debug, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct TunnelReport {
    /// What could not be set up, and why; empty if all is well.
    pub faults: Vec<String>,
    /// Whether the kernel's WireGuard is in use. It does not count what it drops.
    pub in_kernel: bool,
    /// The nodes with which encrypted packets are exchanged, by number; empty if no network is encrypted.
    pub sealed: Vec<SealedPeer>,
    /// Datagrams for encrypted networks from addresses that belong to no node.
    pub strangers: u64,
    /// Datagrams for encrypted networks that were not encrypted with a key of their sender for us, or that
    /// were received twice.
    pub refused: u64,
    /// Packets of encrypted networks that could not be sent.
    pub unsent: u64,
}

/// Another node with which encrypted packets are exchanged.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct SealedPeer {
    pub number: u16,
    pub address: Ipv4Addr,
    /// Whether there is a session with it: both nodes completed a handshake within the last three minutes.
    pub connected: bool,
    /// Whether the session uses the newest keys of both nodes.
    pub newest: bool,
}
