//! The protocol between the daemon and the process: one order and one reply on each connection.
//!
//! A daemon replaces the process of any other build, so all versions must agree only on [`Order::Stop`].

use std::net::Ipv4Addr;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::TunnelReport;
use crate::host::tunnel::Number;

/// How long either side may be silent in a call.
pub(super) const CALL_TIME: Duration = Duration::from_secs(10);

/// What cannot change while a process runs. It is the first message, and comes with the link, the UDP socket and the
/// socket for orders.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Identity {
    pub(super) build: String,
    /// The index of the link.
    pub(super) link: u32,
    pub(super) number: Number,
    pub(super) address: Ipv4Addr,
    pub(super) port: u16,
}

#[derive(Serialize, Deserialize)]
pub(super) enum Order {
    Describe,
    Follow(Settings),
    /// Ends the sessions with outdated keys.
    Trim,
    Report,
    /// Has no reply. The connection closes when the link and the port are free.
    Stop,
}

#[derive(Debug, Serialize, Deserialize)]
pub(super) enum Reply {
    Done,
    Described(Identity),
    /// Whether all nodes have a session with our newest key.
    Trimmed(bool),
    Report(TunnelReport),
}

#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Settings {
    /// Our valid keys, the newest first.
    pub(super) secrets: Vec<[u8; 32]>,
    /// The public key by which the other nodes know this one.
    pub(super) known_key: Option<[u8; 32]>,
    pub(super) peers: Vec<Peer>,
}

impl std::fmt::Debug for Settings {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_struct("Settings").field("peers", &self.peers).finish_non_exhaustive()
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Peer {
    pub(super) number: Number,
    pub(super) address: Ipv4Addr,
    pub(super) key: [u8; 32],
}
