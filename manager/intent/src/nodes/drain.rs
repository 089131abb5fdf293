//! Moves the tasks of a node to others, and finds those that cannot go.

use skep_model::{Availability, Change, NodeId, NodeSpec, Timestamp};
use skep_store::View;

use super::departure::Departure;
use super::update::with_spec;
use crate::{Context, ControlError, Decision, Finding, Intent};

/// Drains a node so that its services go on elsewhere, with their data.
#[derive(Clone, Debug)]
pub struct DrainNode {
    pub reference: String,
}

impl DrainNode {
    pub fn new(reference: impl Into<String>) -> Self {
        Self { reference: reference.into() }
    }
}

impl Intent for DrainNode {
    type Outcome = NodeId;

    fn changes(&self, view: &View, _: Context<'_>) -> Result<(Vec<Change>, NodeId), ControlError> {
        let node = view.find_node(&self.reference)?;
        let spec = NodeSpec { availability: Availability::Drain, ..node.spec.clone() };
        Ok((vec![with_spec(node, spec)], node.id))
    }

    fn findings(&self, decided: &Decision<NodeId>, now: Timestamp) -> Vec<Finding> {
        let Decision { before, after, outcome: id, .. } = decided;
        before.node(*id).map(|node| Departure { before, after, node, now }.findings()).unwrap_or_default()
    }
}
