//! Lets a node that was out of contact keep the tasks that nobody has replaced.

use std::collections::BTreeSet;
use std::sync::Arc;

use skep_model::{
    Availability, Change, Node, StopReason, Task, TaskError, TaskId, TaskState, Timestamp, limits,
};
use skep_store::View;

use crate::comeback::is_on_standby;
use crate::new_task::{dismiss, goal};
use crate::restart::is_server;
use crate::slots::emptied_because;
use crate::update::Staleness;
use crate::volumes::groups::Holds;

/// The changes that make these tasks wanted again and remove their successors. They must be written together with the
/// node's return, before it hears that the tasks were to stop. `running` has those that it says it still runs.
pub fn taken_back(view: &View, node: &Node, running: &[TaskId], now: Timestamp) -> Vec<Change> {
    if node.spec.availability == Availability::Drain {
        return Vec::new();
    }
    let why = emptied_because(view, node.id);
    let holds = Holds::of(view);
    let ran_on = |task: &&Arc<Task>| {
        let is_over = node.status.lease_expired && view.task_spec(task).is_some_and(|spec| spec.is_leased());
        let runs = matches!(task.status.state, TaskState::Starting | TaskState::Running)
            && !is_over
            && holds.may_write(view, task, node.id);
        runs && task.desired == TaskState::Shutdown && task.dismissed.as_ref().is_some_and(|it| it.why == why)
    };
    let mut slots = BTreeSet::new();
    let changes = view.node_tasks(node.id).filter(ran_on).filter_map(|task| {
        let service = view.service(task.service)?;
        let successors: Vec<&Arc<Task>> = match task.slot {
            0 => view.wanted_on_node(service.id, node.id).collect(),
            slot => view.wanted_in_slot(service.id, slot).collect(),
        };
        let is_free = match successors[..] {
            [] => task.slot == 0,
            [next] => {
                let replaces_it = next.restarts.as_ref().is_some_and(|it| it.replaces == Some(task.id));
                let waits_for_it = matches!(next.status.error.as_deref(), Some(TaskError::RunLost { .. }));
                if next.is_given() {
                    // To stop it would leave its clients without a server until the successor is ready.
                    let has_its_address = !next.networks.iter().any(|place| task.networks.contains(place));
                    running.contains(&task.id)
                        && is_on_standby(view, task)
                        && is_server(view, service)
                        && has_its_address
                } else {
                    replaces_it || waits_for_it
                }
            }
            _ => false,
        };
        let is_right = !Staleness::new(view, service).is_stale(task) || service.has_open_update();
        (is_free && is_right && slots.insert((task.service, task.slot))).then(|| {
            let kept = Task { desired: goal(service), dismissed: None, ..Task::clone(task) };
            let why = &StopReason::PredecessorReturned;
            let removed =
                successors.into_iter().filter_map(move |next| dismiss(next, TaskState::Remove, now, why));
            removed.chain([Change::Update(kept.into())])
        })
    });
    changes.take(limits::TRANSACTION_CHANGES_MAX / 2 - 1).flatten().collect()
}
