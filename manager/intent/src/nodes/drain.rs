//! Moves the tasks of a node to others, and finds those that cannot go.

use skep_model::{Availability, Change, NodeId, NodeSpec, Timestamp};
use skep_store::View;

use super::departure::Departure;
use super::update::with_spec;
use crate::{Context, ControlError, Decision, Finding, FindingCode, Intent};

/// Drains a node so that its services go on elsewhere, with their data.
#[derive(Clone, Debug)]
pub struct DrainNode {
    pub reference: String,
    /// The writable files of projects that have changed on the node since they were sent, each after the name of its service.
    pub changed_originals: Vec<(String, String)>,
}

impl DrainNode {
    pub fn new(reference: impl Into<String>) -> Self {
        Self { reference: reference.into(), changed_originals: Vec::new() }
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
        let Some(node) = before.node(*id) else { return Vec::new() };
        let host = &node.description.hostname;
        let stale = self.changed_originals.iter().map(|(service, source)| {
            let text = format!(
                "It would start with an older copy of {source}, which has changed since it was sent. To send that, first run \"skep up\" \
                 on {host}."
            );
            Finding::new(FindingCode::LostData, service, text)
        });
        Departure { before, after, node, now }.findings().into_iter().chain(stale).collect()
    }
}
