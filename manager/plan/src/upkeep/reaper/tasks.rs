//! Finds tasks that can be deleted.

use std::sync::Arc;

use skep_model::{NodeId, ServiceId, Task, TaskState, limits};
use skep_store::View;

/// Ended tasks that were to be removed, and ended tasks above the history limit of their slot.
pub(super) fn deletable(view: &View) -> Vec<&Arc<Task>> {
    let cluster = view.cluster();
    let limit = cluster.map_or(limits::TASK_HISTORY_PER_SLOT_DEFAULT, |c| c.spec.task_history_per_slot);
    let limit = u32::try_from(limit).unwrap_or(u32::MAX);
    let mut done: Vec<&Arc<Task>> = view.doomed_tasks().collect();
    for (service, slot, node) in view.crowded_slots(limit) {
        done.extend(surplus(view, service, slot, node, limit));
    }
    done
}

/// The oldest ended tasks of a slot, as many as exceed the limit.
fn surplus(view: &View, service: ServiceId, slot: u32, node: Option<NodeId>, limit: u32) -> Vec<&Arc<Task>> {
    let over = |task: &&Arc<Task>| task.desired == TaskState::Shutdown && task.status.state.is_ended();
    let mut history: Vec<&Arc<Task>> = match node {
        Some(node) => view
            .node_tasks(node)
            .filter(|task| (task.service, task.slot) == (service, slot))
            .filter(over)
            .collect(),
        None => view.slot_tasks(service, slot).filter(over).collect(),
    };
    // If the policy limits restarts, all attempts in a slot are kept, as in Swarm.
    let bounds =
        history.iter().filter_map(|task| view.task_spec(task)).map(|spec| spec.task.restart.attempts_max);
    let tries = match bounds.max().unwrap_or(0) {
        0 => 0,
        bound => bound.saturating_add(1),
    };
    // An update needs the previous task to see whether it ran, and failed tasks to see why.
    let updating = view
        .service(service)
        .and_then(|service| service.update.as_ref())
        .is_some_and(|update| update.state.is_running());
    let kept = u64::from(limit).max(tries).max(u64::from(updating));
    history.sort_unstable_by_key(|task| (task.meta.created_at, task.id));
    history.truncate(history.len().saturating_sub(usize::try_from(kept).unwrap_or(usize::MAX)));
    history
}
