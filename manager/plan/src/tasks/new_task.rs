//! Creates and ends tasks, for all orchestrators.

use std::sync::Arc;

use skep_model::{
    Change, Dismissal, Meta, Object, Service, StopReason, Task, TaskId, TaskMessage, TaskState, TaskStatus,
    Timestamp,
};
use skep_store::View;

use crate::tasks::slots::SlotKey;

/// A new task for this slot of a service. It may start at once, and has the service's current spec.
pub(crate) fn new_task(view: &View, now: Timestamp, service: &Service, slot_key: SlotKey) -> Task {
    Task {
        meta: Meta { created_at: now, updated_at: now, ..Meta::default() },
        node: slot_key.node,
        desired: running_state(service),
        status: TaskStatus { at: now, message: TaskMessage::Created, ..TaskStatus::default() },
        ..Task::new(
            derive_id(view, now, service, slot_key, None),
            service.id,
            service.spec_version,
            slot_key.slot,
        )
    }
}

/// The desired state that lets a task of this service run: a job's task runs to its completion.
pub(crate) fn running_state(service: &Service) -> TaskState {
    if service.spec.mode.is_job() { TaskState::Complete } else { TaskState::Running }
}

/// Changes a task's desired state to `Shutdown` or `Remove`. None if it has that state already or cannot
/// change to it. The first reason is kept, because a later one concerns a task that was ending anyway.
pub(crate) fn dismiss(
    task: &Arc<Task>,
    desired: TaskState,
    now: Timestamp,
    why: &StopReason,
) -> Option<Change> {
    if task.desired == desired || !task.desired.desired_may_become(desired) {
        return None;
    }
    let dismissed = task.dismissed.clone().unwrap_or_else(|| Dismissal { at: now, why: why.clone() }.into());
    let task = Task { desired, dismissed: Some(dismissed), ..Task::clone(task) };
    Some(Change::Update(Object::Task(Arc::new(task))))
}

/// Derives an id that looks random from what the planner sees, because planners must not draw random numbers.
/// The view's version and the time make it unique. If the id did exist, the store would refuse the
/// transaction. `old` has the successor's spec version: one round may give a task a successor in each release.
pub(crate) fn derive_id(
    view: &View,
    now: Timestamp,
    service: &Service,
    slot_key: SlotKey,
    old: Option<(TaskId, u64)>,
) -> TaskId {
    let node = slot_key.node.map_or(0, |node| node.value());
    TaskId::new(derive_id_value(
        view,
        now,
        &[
            service.id.value(),
            node,
            old.map_or(0, |(old, version)| old.value() ^ u128::from(version)),
            slot_key.slot.into(),
        ],
    ))
}

/// The value of such an id, for any kind of object.
pub(crate) fn derive_id_value(view: &View, now: Timestamp, parts: &[u128]) -> u128 {
    let mut state = mix(view.version()) ^ mix(now.as_nanos()).rotate_left(17);
    for &part in parts {
        state = mix(mix(state ^ part as u64) ^ (part >> 64) as u64);
    }
    let bits = (u128::from(mix(state)) << 64) | u128::from(mix(state.rotate_left(32) ^ 1));
    // All ids are UUIDs of version 4.
    uuid::Builder::from_random_bytes(bits.to_be_bytes()).into_uuid().as_u128()
}

/// The finalizer of splitmix64 (Steele, Lea, Flood 2014): every input bit affects every output bit.
fn mix(value: u64) -> u64 {
    let mut mixed = value.wrapping_add(0x9e37_79b9_7f4a_7c15);
    mixed = (mixed ^ (mixed >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    mixed ^ (mixed >> 31)
}
