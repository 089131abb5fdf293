//! Gives the tasks that are to move a successor on their new node, one at a time. The handover does the rest.

use std::sync::Arc;

use skep_model::{Change, Service, StopReason, Task, TaskId, TaskState, Timestamp};
use skep_store::View;

use super::moves::{may_move, moves};
use crate::tasks::handover;
use crate::tasks::new_task::dismiss;
use crate::tasks::replacement::Replacement;

/// The next changes for the first task in the service's `rebalance` list; none while its successor is
/// starting. If the situation has changed since the list was made, the task stays and the next one follows.
pub(super) fn step(view: &View, now: Timestamp, service: &Arc<Service>) -> Vec<Change> {
    let Some(&first) = service.rebalance.first() else { return Vec::new() };
    let old = view.task(first);
    let successor = old.and_then(|old| successor(view, old));
    match (old, successor) {
        // An update replaces all tasks anyway.
        _ if !may_move(service) => vec![set_moves(service, Vec::new())],
        (Some(old), None) if is_in_place(view, old) => start(view, now, service, old),
        (Some(old), Some(next)) if is_in_place(view, old) && will_never_run(view, next) => {
            let why = &StopReason::RebalanceFailed;
            dismiss(next, TaskState::Remove, now, why).into_iter().chain([drop_first_move(service)]).collect()
        }
        (Some(old), Some(next))
            if is_in_place(view, old)
                || (next.status.state < TaskState::Running && !will_never_run(view, next)) =>
        {
            Vec::new()
        }
        _ => vec![drop_first_move(service)],
    }
}

/// The task that will replace this one: the one created for that purpose, or a later replacement of it.
fn successor<'v>(view: &'v View, old: &Task) -> Option<&'v Arc<Task>> {
    let others = view.slot_tasks(old.service, old.slot).filter(|task| task.is_wanted() && task.id != old.id);
    others.max_by_key(|task| (task.meta.created_at, task.id))
}

/// Whether the task runs and its node may keep it, so that it moves only to balance the service.
fn is_in_place(view: &View, old: &Task) -> bool {
    let keeps = old.node.and_then(|node| view.node(node)).is_some_and(|node| node.keeps_tasks());
    old.is_wanted() && old.status.state == TaskState::Running && keeps
}

/// Whether the successor will not get to run: it has ended, its node is down, drained or removed, or no node
/// has room for it.
fn will_never_run(view: &View, next: &Task) -> bool {
    let refused = next.status.state <= TaskState::Pending && next.status.error.is_some();
    let keeps = |id| view.node(id).is_some_and(|node| node.keeps_tasks());
    next.status.state.is_ended() || next.node.is_some_and(|id| !keeps(id)) || refused
}

/// Creates the successor on the node that is best now. If no move is needed any more, drops the task from the
/// list.
fn start(view: &View, now: Timestamp, service: &Arc<Service>, old: &Arc<Task>) -> Vec<Change> {
    let target = moves(view, service, now).into_iter().find(|planned| Some(planned.from) == old.node);
    let Some(target) = target else { return vec![drop_first_move(service)] };
    let order = handover::order_of_moves(view, service);
    let next = Replacement::of_version(view, now, service, old, service.spec_version);
    vec![next.in_order(order).on_node(target.to).create()]
}

/// Removes the first task from the list.
fn drop_first_move(service: &Service) -> Change {
    set_moves(service, service.rebalance.iter().skip(1).copied().collect())
}

fn set_moves(service: &Service, rebalance: Vec<TaskId>) -> Change {
    Change::Update(Service { rebalance, ..service.clone() }.into())
}
