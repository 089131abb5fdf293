//! Gives a daemon that has announced its restart more time to come back.
//!
//! The notice is stored as the node's status, so a new leader knows it too. The state is `Unknown`, in which a node keeps
//! its tasks and gets no new ones.

use std::time::Duration;

use skep_model::{
    Availability, Change, Node, NodeId, NodeMessage, NodeState, NodeStatus, OperationKind, Transaction,
    deadlines,
};
use skep_store::View;

use crate::dispatcher::{DispatchError, Dispatcher};

impl Dispatcher {
    /// Notes that a node's daemon stops while its containers keep running. A node that is down stays down.
    ///
    /// This needs no session, because the daemon may stop between two. A notice that arrives after the next daemon has
    /// connected only makes that one connect again.
    ///
    /// # Errors
    /// If the node is not part of the swarm, or the store cannot be written.
    pub async fn restarting(&self, node: NodeId) -> Result<(), DispatchError> {
        let since = self.env.now();
        let mark = |view: &View| {
            let known = view.node(node).ok_or(DispatchError::UnknownNode(node))?;
            let mut changes = Vec::new();
            if known.may_be_up() {
                // Before the write, because a node with a session is marked as ready again.
                self.sessions.close(node);
                if !known.is_restarting() {
                    let message = NodeMessage::Restarting;
                    let status =
                        NodeStatus { state: NodeState::Unknown, message, since, ..known.status.clone() };
                    changes.push(Change::Update(Node { status, ..Node::clone(known) }.into()));
                }
            }
            Ok((Transaction { changes }, ()))
        };
        self.writer.change(mark).await
    }
}

/// How long the node may be away for its restart; zero if it has announced none.
pub(super) fn grace(view: &View, node: &Node) -> Duration {
    if !node.is_restarting() || is_being_left(view, node) {
        return Duration::ZERO;
    }
    let mut wanted = view.node_tasks(node.id).filter(|task| task.is_wanted());
    // Such a task is killed when its lease ends. Waiting longer would only delay its failover.
    match wanted.any(|task| view.task_spec(task).is_some_and(|spec| spec.is_leased())) {
        true => deadlines::TASK_LEASE,
        false => deadlines::RESTART_GRACE,
    }
}

/// Whether the operator takes the node's tasks away. Their successors would only wait for the daemon.
fn is_being_left(view: &View, node: &Node) -> bool {
    let mut operations =
        view.volume_groups().filter(|group| group.node == node.id).filter_map(|group| group.active());
    node.spec.availability == Availability::Drain || operations.any(|it| it.kind == OperationKind::Failover)
}
