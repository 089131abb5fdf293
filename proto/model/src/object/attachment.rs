//! Standalone containers on swarm networks.

use std::net::Ipv4Addr;

use crate::{AttachmentId, Meta, NetworkId, NodeId};

/// Attaches a standalone container to swarm networks. As for a task, managers allocate its addresses and
/// announce it to other nodes. Unlike a task, it exists for as long as its node wants, and managers do not
/// schedule, replace, stop or count it.
#[derive(Clone, Debug, PartialEq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct Attachment {
    pub id: AttachmentId,
    pub meta: Meta,
    /// The container's node.
    pub node: NodeId,
    /// The container's id.
    pub container: String,
    /// The container's name.
    pub name: String,
    /// The networks that it is attached to.
    pub places: Vec<AttachedNetwork>,
    /// Why it has no addresses yet; empty once it has them.
    pub error: String,
}

/// A standalone container's attachment to one network.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct AttachedNetwork {
    pub network: NetworkId,
    /// Additional names on this network, besides the container's own.
    pub aliases: Vec<String>,
    /// The container's address on this network, once allocated.
    pub address: Option<Ipv4Addr>,
}

impl Attachment {
    /// Its address on a network.
    pub fn address_on(&self, network: NetworkId) -> Option<Ipv4Addr> {
        self.places.iter().find(|place| place.network == network)?.address
    }

    /// Whether it is attached, or to be attached, to the network.
    pub fn is_on(&self, network: NetworkId) -> bool {
        self.places.iter().any(|place| place.network == network)
    }

    /// Whether all its addresses are allocated.
    pub fn is_ready(&self) -> bool {
        self.places.iter().all(|place| place.address.is_some())
    }
}
