//! Finds the tasks that keep their traffic although managers have lost their node.
//!
//! Often only the daemon is silent, and its containers work. Managers cannot tell, but each node's probes can. So nodes send
//! connections to such a task while they reach its host and its service has no ready task.

use skep_model::{Availability, Node, NodeMessage, NodeState, StopReason, Task, TaskErrorKind, TaskState};
use skep_store::View;

use crate::handover::has_data;

/// Whether the node is down for lack of heartbeats alone, and no operator has given it up.
pub fn is_only_silent(node: &Node) -> bool {
    node.status.state == NodeState::Down
        && node.status.message == NodeMessage::Silent
        && node.spec.availability != Availability::Drain
}

/// Whether the task was running when its node fell silent, and nothing has taken its place. One with a lease never counts: it is
/// about to be killed.
pub fn is_on_standby(view: &View, task: &Task) -> bool {
    let is_silent = task.node.and_then(|id| view.node(id)).is_some_and(|node| is_only_silent(node));
    if !is_silent
        || task.status.state != TaskState::Running
        || view.task_spec(task).is_none_or(|spec| spec.is_leased())
    {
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
    // What it wrote after a failover has begun would be lost.
    let fails_over = next.status.error.as_ref().is_some_and(|error| {
        matches!(error.kind(), TaskErrorKind::VolumeBusy | TaskErrorKind::VolumeBeingRecovered)
    });
    if next.is_given() {
        next.status.state < TaskState::Running && !has_data(view, task)
    } else {
        !fails_over
    }
}
