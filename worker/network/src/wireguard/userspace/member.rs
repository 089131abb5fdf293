//! Another node, with the channels to it.

use std::net::{Ipv4Addr, SocketAddrV4};
use std::sync::Arc;
use std::time::Instant;

use skep_model::TunnelKey;

use super::channel::Channel;

/// Another node, with the channels to it.
#[derive(Debug)]
pub(super) struct Member {
    pub(super) address: Ipv4Addr,
    /// Its key, as managers know it.
    pub(super) key: TunnelKey,
    /// When we received that key.
    pub(super) since: Instant,
    /// Sorted by preference: those that combine our newest key with its newest key come first.
    pub(super) channels: Vec<Arc<Channel>>,
    /// The channel on which we request a session. It uses the keys by which both nodes are known to each
    /// other.
    pub(super) active: Arc<Channel>,
}

impl Member {
    /// The target address of its datagrams.
    pub(super) fn target(&self, port: u16) -> SocketAddrV4 {
        SocketAddrV4::new(self.address, port)
    }

    /// The channel to send a packet through: the first one with a session, or else the one that will get a
    /// session.
    pub(super) fn way(&self) -> &Channel {
        self.channels.iter().find(|channel| channel.is_connected()).unwrap_or(&self.active)
    }
}
