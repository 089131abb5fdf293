//! The nodes to probe, and the link to use.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;

use skep_model::NodeId;

use crate::host::tunnel::{Device, Number};

/// The nodes to probe, and the link to use.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ProbeTargets {
    /// This node's end of the tunnel.
    pub(crate) device: Device,
    /// Its address among the hosts.
    pub(crate) address: Ipv4Addr,
    /// The index of its link. If the link is created again, a new socket is needed.
    pub(crate) link: u32,
    /// The other nodes.
    pub(crate) peers: BTreeMap<NodeId, (Number, Ipv4Addr)>,
    /// Whether this node balances connections, and so must know soon which nodes are gone.
    pub(crate) has_services: bool,
    /// Whether its containers use only the encrypted link.
    pub(crate) is_all_encrypted: bool,
}

impl ProbeTargets {
    /// Whether the same sockets can be used for both.
    pub(crate) fn same_place(&self, other: &Self) -> bool {
        (self.link, self.device) == (other.link, other.device)
    }
}
