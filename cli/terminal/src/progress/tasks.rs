//! What the progress display needs to know of a task.

use skep_rest::{Service, Task};

use super::count::is_global;

/// Whether a task matches its service's current spec. Placement is ignored: a task that fits the new
/// placement stays where it is, and an update replaces the others.
///
/// Once an update of a global service has completed, all its tasks count as current. The update only skips
/// tasks on paused nodes, and nobody waits for these.
pub(super) fn is_current(service: &Service, task: &Task) -> bool {
    let wanted = &service.spec.task_template;
    let over = service.update_status.as_ref().is_some_and(|update| update.state.ends_with("completed"));
    task.spec == *wanted || (over && is_global(service)) || {
        let mut elsewhere = task.spec.clone();
        elsewhere.placement.clone_from(&wanted.placement);
        elsewhere == *wanted
    }
}

/// The task's place in the service: its slot, or its node for a global service.
pub(super) fn place(task: &Task) -> (u32, &str) {
    (task.slot, if task.slot == 0 { &task.node_id } else { "" })
}

/// The part of the task's name after the service's name.
pub(super) fn label(task: &Task) -> String {
    if task.slot == 0 { task.node_id.clone() } else { task.slot.to_string() }
}

pub(super) fn ended_badly(task: &Task) -> bool {
    matches!(task.status.known_state(), "failed" | "rejected")
}

/// The task's error, or else its status message.
pub(super) fn reason(task: &Task) -> &str {
    let status = &task.status;
    if status.err.is_empty() { &status.message } else { &status.err }
}

pub(super) fn has_ended(task: &Task) -> bool {
    matches!(
        task.status.known_state(),
        "complete" | "shutdown" | "failed" | "rejected" | "orphaned" | "remove"
    )
}

/// Whether it has a log.
pub(super) fn has_started(task: &Task) -> bool {
    matches!(task.status.known_state(), "running" | "complete" | "failed" | "shutdown")
}
