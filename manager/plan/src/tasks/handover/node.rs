//! Empties a node that is drained or shuts down: replicated tasks hand over, jobs finish, and global tasks stop last.

use skep_model::{
    Change, Node, NodeMessage, NodeState, NodeStatus, StopReason, Task, TaskMessageKind, TaskState,
    Timestamp, deadlines,
};
use skep_store::View;

use crate::orchestration::runs::is_job_under_way;
use crate::rollout::release::depends_on;
use crate::rounds::reconciler::Plan;
use crate::tasks::new_task::dismiss;
use crate::tasks::slots::{may_be_running, reason_to_leave, takes_tasks};
use crate::volumes::Slot;
use crate::volumes::groups::stays_for_move;

/// Whether the task goes on for the moment, although its node does not keep it.
pub(crate) fn stays_for_now(view: &View, task: &Task) -> bool {
    let Some(node) = draining_node(view, task) else { return false };
    // A database cannot leave a host that shuts down. It serves until the tasks that may need it are done.
    let is_needed = || {
        let is_busy = |other: &Task| {
            is_job_under_way(view, other)
                || (other.status.state == TaskState::Running
                    && reason_to_move(view, other).is_some()
                    // Not one that waits for a task with data: they could wait for each other.
                    && !dependants_on(view, node, other).any(|dependant| has_data(view, dependant)))
        };
        node.status.shutting_down && view.node_wanted(node.id).any(|other| is_busy(other))
    };
    is_job_under_way(view, task)
        || stays_for_move(view, task, node.id)
        || (task.status.state == TaskState::Running && (!has_data(view, task) || is_needed()))
}

/// Whether a task that ends with its host has to serve others there first, which are still finishing. They get half of a shutdown's
/// time: a database needs the rest to stop, and for its last copy.
pub(crate) fn awaits_dependants(view: &View, now: Timestamp, task: &Task, plan: &mut Plan) -> bool {
    let Some(node) = draining_node(view, task).filter(|node| node.status.shutting_down) else { return false };
    task.status.state == TaskState::Running
        && dependants_on(view, node, task).next().is_some()
        && !plan.has_passed(node.status.since, deadlines::SHUTDOWN_HANDOVER / 2, now)
}

/// The running tasks on the node that depend on this one, and can stop before it.
fn dependants_on<'v>(view: &'v View, node: &'v Node, task: &Task) -> impl Iterator<Item = &'v Task> {
    let mut services = Vec::new();
    if let Some(service) = view.service(task.service)
        && let Some(stack) = service.spec.stack()
    {
        services = view.stack_services(stack);
        services.retain(|other| depends_on(view, other, service) && !depends_on(view, service, other));
    }
    let tasks = services
        .into_iter()
        .flat_map(|service| view.node_tasks(node.id).filter(|other| other.service == service.id));
    tasks.map(|other| &**other).filter(|other| {
        other.status.state == TaskState::Running && other.slot != 0 && other.network_of.is_none()
    })
}

/// Why a running task needs a successor on another node. None for a task with data, which moves together with its
/// volumes, and for one that shares another task's network, which follows that task.
pub(super) fn reason_to_move(view: &View, task: &Task) -> Option<StopReason> {
    let node = draining_node(view, task)?;
    let is_global = task.slot == 0;
    if is_global || task.network_of.is_some() || has_data(view, task) || is_job_under_way(view, task) {
        return None;
    }
    Some(reason_to_leave(view, node.id))
}

/// Why a running task should make way as soon as a successor has a place elsewhere: its node cannot write, or has left it running
/// unhealthy because no successor could start there.
pub(super) fn reason_to_relieve(view: &View, task: &Task) -> Option<StopReason> {
    let node =
        view.node(task.node?).filter(|node| node.status.state == NodeState::Ready && !takes_tasks(node))?;
    let is_unhealthy = task.status.message.kind() == TaskMessageKind::Unhealthy
        && view.task_spec(task).is_some_and(|spec| spec.stops_unhealthy_tasks());
    let why = if !node.description.disk_fault.is_empty() {
        StopReason::NodeCannotWrite { host: node.description.hostname.clone() }
    } else if is_unhealthy {
        StopReason::Unhealthy
    } else {
        return None;
    };
    let stays =
        task.slot == 0 || task.network_of.is_some() || has_data(view, task) || is_job_under_way(view, task);
    (!stays).then_some(why)
}

/// Stops the global tasks when the others have ended. A host that shuts down then counts as down.
pub(super) fn finish_drain(view: &View, now: Timestamp, node: &Node, plan: &mut Plan) {
    let live = || view.node_tasks(node.id).filter(|task| may_be_running(view, task));
    let is_global = |task: &Task| task.slot == 0 && !is_job_under_way(view, task);
    if live().all(|task| is_global(task) || task.network_of.is_some()) {
        let why = reason_to_leave(view, node.id);
        let global = live().filter(|task| is_global(task));
        for task in global {
            plan.group(dismiss(task, TaskState::Shutdown, now, &why));
        }
    }
    if !node.status.shutting_down {
        return;
    }
    let is_busy = live().next().is_some()
        || view.node_tasks(node.id).any(|task| awaits_successor(view, node, task))
        || crate::volumes::groups::awaits_last_copy(view, now, node.id);
    if is_busy && !plan.has_passed(node.status.since, deadlines::SHUTDOWN_HANDOVER, now) {
        return;
    }
    let message = NodeMessage::ShuttingDown;
    let status = NodeStatus { state: NodeState::Down, message, since: now, ..node.status.clone() };
    plan.group([Change::Update(Node { status, ..node.clone() }.into())]);
}

/// Whether the task was stopped for the shutdown, and the next one is still starting.
fn awaits_successor(view: &View, node: &Node, old: &Task) -> bool {
    let starts = |next: &Task| {
        next.is_assigned()
            && next.status.state < TaskState::Running
            && next.restarts.as_ref().is_some_and(|history| history.replaces == Some(old.id))
    };
    old.slot != 0
        && old.dismissed.as_ref().is_some_and(|dismissal| dismissal.at >= node.status.since)
        && view.wanted_in_slot(old.service, old.slot).any(|next| starts(next))
}

fn draining_node<'v>(view: &'v View, task: &Task) -> Option<&'v Node> {
    Some(&**view.node(task.node?)?).filter(|node| node.is_draining())
}

/// Whether data keeps the task's slot on a node.
pub(crate) fn has_data(view: &View, task: &Task) -> bool {
    Slot::of_task(view, task).is_some_and(|slot| !slot.bindings().is_empty())
}
