//! Lets a node that was out of contact keep the tasks that nobody has replaced.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use skep_model::{
    Availability, Change, Node, Object, ObjectKey, Service, StopReason, Task, TaskError, TaskId, TaskState,
    Timestamp, Transaction, limits,
};
use skep_store::View;

use crate::restarts::comeback::{is_on_standby, is_only_silent};
use crate::restarts::supervisor::is_server;
use crate::rollout::update::Staleness;
use crate::tasks::new_task::{dismiss, running_state};
use crate::tasks::slots::reason_to_leave;
use crate::volumes::groups::Holds;

/// Each task takes two changes, and the node's own change is in the same transaction.
const TASKS_MAX: usize = limits::TRANSACTION_CHANGES_MAX / 2 - 1;

/// The changes that make these tasks wanted again and remove their successors. They must be written together with the
/// node's return, before it hears that the tasks were to stop. `running` has those that it says it still runs.
pub fn readopt_tasks(view: &View, node: &Node, running: &[TaskId], now: Timestamp) -> Vec<Change> {
    if node.spec.availability == Availability::Drain {
        return Vec::new();
    }
    let why = reason_to_leave(view, node.id);
    let holds = Holds::of(view);
    let has_outlasted_absence = |task: &&Arc<Task>| {
        let has_lost_lease =
            node.status.lease_expired && view.task_spec(task).is_some_and(|spec| spec.is_leased());
        let runs = matches!(task.status.state, TaskState::Starting | TaskState::Running)
            && !has_lost_lease
            && holds.may_write(view, task, node.id);
        runs && task.desired == TaskState::Shutdown
            && task.dismissed.as_ref().is_some_and(|dismissal| dismissal.why == why)
    };
    let mut slots = BTreeSet::new();
    let mut changes = Vec::new();
    for task in view.node_tasks(node.id).filter(has_outlasted_absence) {
        let Some(service) = view.service(task.service) else { continue };
        let successors: Vec<&Arc<Task>> = match task.slot {
            0 => view.wanted_on_node(service.id, node.id).collect(),
            slot => view.wanted_in_slot(service.id, slot).collect(),
        };
        let is_slot_free = match successors[..] {
            [] => task.slot == 0,
            [next] => gives_way(view, service, next, task, running),
            _ => false,
        };
        let has_right_spec = !Staleness::new(view, service).is_stale(task) || service.has_open_update();
        if !is_slot_free || !has_right_spec || !slots.insert((task.service, task.slot)) {
            continue;
        }
        for next in successors {
            changes.extend(dismiss(next, TaskState::Remove, now, &StopReason::PredecessorReturned));
        }
        changes.push(Change::Update(
            Task { desired: running_state(service), dismissed: None, ..Task::clone(task) }.into(),
        ));
        if slots.len() == TASKS_MAX {
            break;
        }
    }
    changes
}

/// Makes a plan that gives up tasks of silent nodes depend on these nodes, by writing them as they are.
///
/// The store lets a write pass that has missed a node's return, since that is a report. But [`readopt_tasks`] runs only at the
/// return, so nothing would take back the tasks that such a plan dismisses just after it.
pub(crate) fn require_nodes_still_silent(view: &View, transaction: &mut Transaction) {
    let mut nodes = BTreeMap::new();
    for change in &transaction.changes {
        if let Change::Update(Object::Task(task)) = change
            && !task.is_wanted()
            && let Some(node) = task.node.and_then(|id| view.node(id)).filter(|node| is_only_silent(node))
            && view.task(task.id).is_some_and(|before| before.is_wanted())
        {
            nodes.insert(node.id, node);
        }
    }
    for change in &transaction.changes {
        if let ObjectKey::Node(id) = change.key() {
            nodes.remove(&id);
        }
    }
    let unchanged = nodes.into_values().map(|node| Change::Update(Object::Node(Arc::clone(node))));
    // A round leaves room for one node per task, unless a planner's first group has made it overrun its size.
    let room = limits::TRANSACTION_CHANGES_MAX.saturating_sub(transaction.changes.len());
    transaction.changes.extend(unchanged.take(room));
}

/// Whether a successor gives its slot back to the old task. One that has a node does so only if the old task still serves
/// clients, who would otherwise have no server until the successor is ready.
fn gives_way(view: &View, service: &Service, next: &Task, old: &Task, running: &[TaskId]) -> bool {
    if next.is_assigned() {
        let has_taken_address = next.networks.iter().any(|place| old.networks.contains(place));
        return running.contains(&old.id)
            && is_on_standby(view, old)
            && is_server(view, service)
            && !has_taken_address;
    }
    let replaces_old = next.restarts.as_ref().is_some_and(|history| history.replaces == Some(old.id));
    replaces_old || matches!(next.status.error.as_deref(), Some(TaskError::RunLost { .. }))
}
