//! Updates and removes nodes.

use skep_model::{
    Availability, Change, Node, NodeId, NodeRole, NodeSpec, NodeState, NodeStatus, ObjectKey, Transaction,
    deadlines,
};

use super::{ControlApi, ControlError, quorum_guard};

/// Whether a task on the node may still write to a named volume.
fn has_writers(view: &skep_store::View, node: NodeId) -> bool {
    view.node_tasks(node).filter(|task| task.is_assigned() && !task.status.state.is_ended()).any(|task| {
        view.task_spec(task).is_some_and(|spec| !spec.written_volumes(task.service, task.slot).is_empty())
    })
}

impl ControlApi {
    /// Replaces a node's labels, availability and desired role. `version` is the one that was read. A new
    /// role takes effect a little later, once the node has a new certificate and the Raft members have
    /// changed.
    ///
    /// # Errors
    /// If the node does not exist, somebody else changed it since, or too few managers would be left.
    pub async fn update_node(
        &self,
        reference: &str,
        version: u64,
        spec: NodeSpec,
    ) -> Result<(), ControlError> {
        if spec.role == NodeRole::Worker {
            self.until_managers_are_known(reference).await;
        }
        self.writer
            .change(|view| {
                let node = view.find_node(reference)?;
                if !node.meta.is_current(version) {
                    return Err(ControlError::OutOfSequence);
                }
                if node.spec.role == NodeRole::Manager && spec.role == NodeRole::Worker {
                    quorum_guard::check(view, node.id)?;
                }
                let mut next = Node { spec: spec.clone(), ..Node::clone(node) };
                if spec.role != node.spec.role {
                    next.spec.labels.remove(Node::PROMOTABLE_LABEL);
                }
                next.status.given_up = drains_down_node(&node.status, &node.spec, &spec);
                Ok((Transaction { changes: vec![Change::Update(next.into())] }, ()))
            })
            .await
    }

    /// After a change of leader, waits until the other managers have connected to the new one. Until then
    /// nobody knows whether this manager can be spared.
    async fn until_managers_are_known(&self, reference: &str) {
        let known = async {
            let mut seen = 0;
            while quorum_guard::is_unsettled(&self.view(), reference) {
                seen = self.store().version().changed(seen).await.0;
            }
        };
        if self.env.timeout(deadlines::MANAGERS_CONNECTED, known).await.is_err() {
            tracing::info!("some managers have not connected to the new leader; they count as lost");
        }
    }

    /// Removes a node permanently. Its certificate is no longer accepted.
    ///
    /// # Errors
    /// If the node does not exist or is a manager, or if it is not down and `force` is false.
    pub async fn remove_node(&self, reference: &str, force: bool) -> Result<NodeId, ControlError> {
        self.writer
            .change(|view| {
                let node = view.find_node(reference)?;
                if node.manager.is_some() || node.spec.role == NodeRole::Manager {
                    return Err(ControlError::Precondition(format!(
                        "node {} is a cluster manager and is a member of the raft cluster. It must be demoted to worker \
                         before removal: run 'skep node demote {reference}' first",
                        node.id
                    )));
                }
                if !force && node.status.state == NodeState::Ready {
                    let text = format!(
                        "node {} is not down and can't be removed: let it leave first (\"skep swarm leave\" on it), or \
                         use --force",
                        node.id
                    );
                    return Err(ControlError::Precondition(text));
                }
                if !force && node.is_restarting() && has_writers(view, node.id) {
                    return Err(ControlError::Precondition(format!(
                        "node {} is not down and can't be removed: its daemon is restarting, and its tasks still write to \
                         volumes. Start the daemon and drain the node, or use --force",
                        node.id
                    )));
                }
                let change = Change::Remove { key: ObjectKey::Node(node.id), version: node.meta.version };
                Ok((Transaction { changes: vec![change] }, node.id))
            })
            .await
    }

    /// A warning about what happens to the swarm if this node leaves; none if the node is not a manager.
    pub fn leave_warning(&self, node: NodeId) -> Option<String> {
        quorum_guard::warning(&self.view(), node)
    }
}

/// Whether this spec drains a node that is down, or an earlier one did. Repeating the spec of a node that was
/// drained while it was up does not count, because tools such as Ansible do that during maintenance.
fn drains_down_node(status: &NodeStatus, before: &NodeSpec, spec: &NodeSpec) -> bool {
    let is_deliberate = status.given_up || before.availability != Availability::Drain;
    is_deliberate && spec.availability == Availability::Drain && status.state == NodeState::Down
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_drain_of_a_node_that_is_down_gives_up_its_volumes() {
        let drain = NodeSpec { availability: Availability::Drain, ..NodeSpec::default() };
        let (active, is) = (NodeSpec::default(), |state| NodeStatus { state, ..NodeStatus::default() });
        assert!(drains_down_node(&is(NodeState::Down), &active, &drain));
        assert!(!drains_down_node(&is(NodeState::Ready), &active, &drain));
        assert!(!drains_down_node(&is(NodeState::Down), &drain, &drain));
    }
}
