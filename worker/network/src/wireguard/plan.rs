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
    /// Whether managers say that this node reads VXLAN inside WireGuard. They do from the swarm's format 9 on.
    pub(crate) reads_vxlan: bool,
    /// The size of the largest packet inside WireGuard, in bytes.
    pub(crate) mtu: u32,
    pub(crate) peers: BTreeMap<Number, SealPeer>,
}

impl SealPlan {
    pub(super) fn all_read_vxlan(&self) -> bool {
        self.reads_vxlan && self.peers.values().all(|peer| peer.reads_vxlan)
    }
}

/// Another node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct SealPeer {
    pub(crate) address: Ipv4Addr,
    pub(crate) key: TunnelKey,
    /// If not, it gets bare IP packets.
    pub(crate) reads_vxlan: bool,
}
