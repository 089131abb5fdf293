//! Which nodes are told about a service.

use std::collections::BTreeSet;

use skep_model::NetworkId;

use super::listeners::Listeners;
use crate::dispatcher::affected::{AffectedNodes, Pending};

/// The nodes that are told about a service.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Audience {
    /// Nodes that are on one of these networks.
    pub(super) networks: Vec<NetworkId>,
    /// True if all nodes are told.
    pub(super) everybody: bool,
}

impl Audience {
    /// Whether no node is told.
    pub(super) fn is_empty(&self) -> bool {
        !self.everybody && self.networks.is_empty()
    }

    /// Notes that there are changes for these nodes.
    pub(super) fn tell(&self, delta: &Pending, listeners: &Listeners, concerned: &mut AffectedNodes) {
        if self.everybody {
            concerned.everybody.add(delta);
        }
        for network in &self.networks {
            listeners.on(*network).for_each(|node| concerned.nodes.entry(node).or_default().add(delta));
        }
    }

    /// Whether a node on these networks is told.
    pub(super) fn includes(&self, networks: &BTreeSet<NetworkId>) -> bool {
        self.everybody || self.networks.iter().any(|network| networks.contains(network))
    }
}
