//! The nodes to exchange encrypted packets with, and their keys.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;

use skep_model::TunnelKey;

use crate::host::tunnel::{Number, OuterAddress};

/// The UDP port of VXLAN inside WireGuard. It is open on no host.
pub(crate) const INNER_PORT: u16 = 4789;

/// The nodes to exchange encrypted packets with.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct SealPlan {
    pub(crate) number: Number,
    /// This node's address and the port for the datagrams.
    pub(crate) outer: OuterAddress,
    /// This node's key as managers, and so the other nodes, know it.
    pub(crate) known_key: Option<TunnelKey>,
    /// The size of the largest packet inside WireGuard, in bytes.
    pub(crate) mtu: u32,
    pub(crate) peers: BTreeMap<Number, SealPeer>,
}

/// Another node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct SealPeer {
    pub(crate) address: Ipv4Addr,
    pub(crate) key: TunnelKey,
}
