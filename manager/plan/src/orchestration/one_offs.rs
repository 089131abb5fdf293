//! The tasks of one-off commands.
//!
//! Like that of a `pre_start` step, such a task belongs to no service: it gets no traffic, and no release, restart or drain
//! touches it. It gets ready and waits for its client to attach, so that no output is missed.

use std::sync::Arc;
use std::time::Duration;

use skep_model::{
    Change, Invalid, Meta, MountKind, NodeId, OneOff, Service, ServiceRelease, StopReason, Task, TaskId,
    TaskState, Timestamp, limits,
};
use skep_store::View;

use crate::rollout::release::{data_owner, stand_in};
use crate::rounds::reconciler::Plan;
use crate::tasks::new_task::{dismiss, new_task};
use crate::tasks::slots::{SlotKey, is_node_lost, may_be_running, reason_to_leave};

/// Time between two looks at a command: neither a lost node nor a lost client changes its task.
const PERIOD: Duration = Duration::from_secs(10);

/// The changes that create the task of a command, and its id.
///
/// # Errors
/// If the command makes the container invalid.
pub fn created(
    view: &View,
    service: &Service,
    one_off: &OneOff,
    now: Timestamp,
) -> Result<(Vec<Change>, TaskId), Invalid> {
    // The command works on the data of the first slot.
    let older = stand_in(view, service).map(|proven| data_owner(view, service, 1).unwrap_or(proven));
    let release = older.map_or(&service.spec, |release| &release.spec);
    let mut spec = release.spec_for_one_off(service.id, one_off);
    spec.validate_one_off()?;
    spec.task.placement.constraints.extend(node_with_files(view, service).map(|id| format!("node.id=={id}")));
    let id = service.id.one_offs();
    // With the store's version, a number is not used again after its revision was deleted.
    let spec_version =
        view.service_releases(id).map(|release| release.spec_version).fold(view.version(), u64::max) + 1;
    let owner = Service { id, spec_version, spec: Arc::new(spec), ..service.clone() };
    let desired = if one_off.detached { TaskState::Complete } else { TaskState::Ready };
    let task = Task { desired, ..new_task(view, now, &owner, SlotKey::slot(1)) };
    let revision = ServiceRelease { service: id, spec_version, meta: Meta::default(), spec: owner.spec };
    let task_id = task.id;
    Ok((vec![Change::Create(revision.into()), Change::Create(task.into())], task_id))
}

/// The node of the service's first task, if that mounts something there. The scheduler follows only recorded volumes.
fn node_with_files(view: &View, service: &Service) -> Option<NodeId> {
    if service.spec.task.container.mounts.iter().all(|mount| matches!(mount.kind, MountKind::Tmpfs { .. })) {
        return None;
    }
    let first_slot = if service.spec.mode.is_global() { 0 } else { 1 };
    let mut first = view.wanted_in_slot(service.id, first_slot);
    first.find(|task| task.status.state >= TaskState::Starting && may_be_running(view, task))?.node
}

/// The change that ends a command. One that had a node stays in the history, with its log.
pub fn stopped(task: &Arc<Task>, now: Timestamp, why: &StopReason) -> Option<Change> {
    dismiss(task, if task.is_assigned() { TaskState::Shutdown } else { TaskState::Remove }, now, why)
}

/// Dismisses the service's one-off commands that have ended, have lost their node, or were never started.
pub(crate) fn watch(view: &View, now: Timestamp, service: &Service, plan: &mut Plan) {
    for task in view.wanted_tasks(service.id.one_offs()) {
        match end_reason(view, now, task) {
            Some(why) => plan.group(stopped(task, now, &why)),
            None => plan.wake(now.plus(PERIOD)),
        }
    }
}

fn end_reason(view: &View, now: Timestamp, task: &Task) -> Option<StopReason> {
    if task.status.state.is_ended() {
        return Some(StopReason::CommandEnded);
    }
    if is_node_lost(view, task) {
        return Some(reason_to_leave(view, task.node?));
    }
    let waits =
        !task.is_assigned() || (task.desired == TaskState::Ready && task.status.state == TaskState::Ready);
    (waits && now >= task.meta.updated_at.plus(limits::ONE_OFF_WAIT)).then_some(StopReason::CommandNotStarted)
}
