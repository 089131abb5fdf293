//! Moves the tasks of a node to others, and finds those that cannot go.

use skep_model::{Availability, Change, NodeId, NodeSpec, Timestamp};
use skep_plan::stranded_by_drain;
use skep_store::View;

use super::departure::Departure;
use super::update::with_spec;
use crate::{Context, ControlError, Decision, Finding, FindingCode, Intent};

/// Drains a node so that its services go on elsewhere, with their data.
#[derive(Clone, Debug)]
pub struct DrainNode {
    pub reference: String,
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
        let mut findings = Departure { before, after, node, now }.findings();
        let host = &node.description.hostname;
        for (id, why) in stranded_by_drain(before, node, now) {
            let Some(name) = before.service(id).map(|service| &service.spec.name) else { continue };
            let is_said =
                |finding: &Finding| finding.code == FindingCode::Stranded && finding.subject == *name;
            if !findings.iter().any(is_said) {
                let text = format!("It would be down until {host} is active again: {why}.");
                findings.push(Finding::new(FindingCode::Stranded, name, text));
            }
        }
        findings
    }
}
