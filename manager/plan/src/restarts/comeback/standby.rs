//! Finds the tasks that keep their traffic although managers have lost their node.
//!
//! Often only the daemon is silent, and its containers work. Managers cannot tell, but each node's probes can. So nodes send
//! connections to such a task while they reach its host and its service has no ready task.

use skep_model::{Availability, Node, NodeMessage, NodeState, StopReason, Task, TaskState};
use skep_store::View;

use crate::tasks::handover::has_data;
use crate::volumes::groups::Holds;

/// Whether the node is down for lack of heartbeats alone, and no operator has given it up.
pub fn is_only_silent(node: &Node) -> bool {
    node.status.state == NodeState::Down
        && node.status.message == NodeMessage::Silent
        && node.spec.availability != Availability::Drain
}

/// Whether the task was running when its node fell silent, and nothing has taken its place. One with a lease never counts: it is
/// about to be killed.
pub fn is_on_standby(view: &View, task: &Task) -> bool {
    let Some(node) = task.node.and_then(|id| view.node(id)) else { return false };
    if !is_only_silent(node)
        || task.status.state != TaskState::Running
        || view.task_spec(task).is_none_or(|spec| spec.is_leased())
    {
        return false;
    }
    // What it wrote after a failover or restore has begun would be lost.
    if !Holds::of(view).may_write(view, task, node.id) {
        return false;
    }
    // Its successor comes only with the next write.
    let Some(dismissal) = &task.dismissed else { return task.is_wanted() };
    if task.desired != TaskState::Shutdown
        || task.slot == 0
        || !matches!(dismissal.why, StopReason::NodeDown { .. })
    {
        return false;
    }
    let mut successors = view.wanted_in_slot(task.service, task.slot);
    let (Some(next), None) = (successors.next(), successors.next()) else { return false };
    if next.restarts.as_ref().is_none_or(|history| history.replaces != Some(task.id)) {
        return false;
    }
    !next.is_assigned() || (next.status.state < TaskState::Running && !has_data(view, task))
}
