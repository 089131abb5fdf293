//! Removes a node.

use skep_model::{Change, NodeId, NodeRole, NodeState, ObjectKey, Timestamp};
use skep_store::View;

use super::departure::Departure;
use crate::{Context, ControlError, Decision, Finding, Intent};

/// Removes a node permanently. Its certificate is no longer accepted.
#[derive(Clone, Debug)]
pub struct RemoveNode {
    pub reference: String,
    /// Whether it may be up.
    pub force: bool,
}

impl Intent for RemoveNode {
    type Outcome = NodeId;

    fn changes(&self, view: &View, _: Context<'_>) -> Result<(Vec<Change>, NodeId), ControlError> {
        let Self { reference, force } = self;
        let node = view.find_node(reference)?;
        if node.manager.is_some() || node.spec.role == NodeRole::Manager {
            return Err(ControlError::Precondition(format!(
                "node {} is a cluster manager and is a member of the raft cluster. It must be demoted to worker \
                 before removal: run 'skep node demote {reference}' first",
                node.id
            )));
        }
        if !force && node.status.state == NodeState::Ready {
            return Err(ControlError::Precondition(format!(
                "node {} is not down and can't be removed: let it leave first (\"skep swarm leave\" on it), or use --force",
                node.id
            )));
        }
        if !force && node.is_restarting() && has_writers(view, node.id) {
            return Err(ControlError::Precondition(format!(
                "node {} is not down and can't be removed: its daemon is restarting, and its tasks still write to \
                 volumes. Start the daemon and drain the node, or use --force",
                node.id
            )));
        }
        Ok((vec![Change::Remove { key: ObjectKey::Node(node.id), version: node.meta.version }], node.id))
    }

    /// Nothing is lost by it: a task that has data there waits.
    fn asks_for(&self, finding: &Finding) -> bool {
        finding.code.needs_consent()
    }

    fn findings(&self, decided: &Decision<NodeId>, now: Timestamp) -> Vec<Finding> {
        let Decision { before, after, outcome: id, .. } = decided;
        before.node(*id).map(|node| Departure { before, after, node, now }.findings()).unwrap_or_default()
    }
}

/// Whether a task on the node may still write to a named volume.
fn has_writers(view: &View, node: NodeId) -> bool {
    view.node_tasks(node).filter(|task| task.is_assigned() && !task.status.state.is_ended()).any(|task| {
        view.task_spec(task).is_some_and(|spec| !spec.written_volumes(task.service, task.slot).is_empty())
    })
}
