//! Changes a node's labels, availability and role.

use skep_model::{Availability, Change, Node, NodeId, NodeRole, NodeSpec, Timestamp};
use skep_store::View;

use super::departure::Departure;
use super::{quorum_guard, stranded};
use crate::{Context, ControlError, Decision, Finding, FindingCode, Intent};

/// Replaces a node's spec, as Docker does: a drain stops the tasks that no other node can take. A new role takes effect a little
/// later, once the node has a new certificate and the Raft members have changed.
#[derive(Clone, Debug)]
pub struct UpdateNode {
    pub reference: String,
    /// The version that was read.
    pub version: u64,
    pub spec: NodeSpec,
}

impl Intent for UpdateNode {
    type Outcome = NodeId;

    fn changes(&self, view: &View, _: Context<'_>) -> Result<(Vec<Change>, NodeId), ControlError> {
        let node = view.find_node(&self.reference)?;
        if !node.meta.is_current(self.version) {
            return Err(ControlError::OutOfSequence);
        }
        if node.spec.role == NodeRole::Manager && self.spec.role == NodeRole::Worker {
            quorum_guard::check(view, node.id)?;
        }
        Ok((vec![with_spec(node, self.spec.clone())], node.id))
    }

    fn asks_for(&self, finding: &Finding) -> bool {
        self.spec.availability == Availability::Drain && finding.code.needs_consent()
    }

    fn findings(&self, decided: &Decision<NodeId>, now: Timestamp) -> Vec<Finding> {
        let Decision { before, after, outcome: id, .. } = decided;
        let Some(node) = before.node(*id) else { return Vec::new() };
        match (node.spec.availability, self.spec.availability) {
            (Availability::Drain, _) => Vec::new(),
            (_, Availability::Drain) => {
                let (mut findings, host) =
                    (Departure { before, after, node, now }.findings(), &node.description.hostname);
                for moving in findings.iter_mut().filter(|finding| finding.code == FindingCode::DataPlace) {
                    moving.consequence += &format!(
                        " That takes time: keep {host} running until \"skep node drain {host}\" returns."
                    );
                }
                findings
            }
            _ => {
                let role = if self.spec.role == node.spec.role { node.role } else { self.spec.role };
                stranded::by_constraints(
                    before,
                    node,
                    &Node { spec: self.spec.clone(), role, ..Node::clone(node) },
                )
            }
        }
    }
}

/// The change that gives a node this spec.
pub(super) fn with_spec(node: &Node, spec: NodeSpec) -> Change {
    let mut next = Node { spec, ..node.clone() };
    if next.spec.role != node.spec.role {
        next.spec.labels.remove(Node::PROMOTABLE_LABEL);
    }
    Change::Update(next.into())
}
