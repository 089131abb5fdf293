//! Finds tasks that still write to a volume while they stop.

use skep_model::{BindingRule, NodeId, SlotVolume, Task, TaskError};
use skep_store::View;

use super::Slot;
use crate::tasks::slots::is_node_lost;

/// Why the task must not start on this node yet; none if it may.
///
/// It waits for every stopping task that writes one of its volumes there, however long that takes. Other nodes can reach
/// a volume with driver options, so it waits for the earlier tasks of its slot there too, unless their node is lost
/// and they have no lease there any more.
pub(crate) fn stopping_writer(view: &View, task: &Task, node: NodeId) -> Option<TaskError> {
    let needed = written(view, task);
    if needed.is_empty() {
        return None;
    }
    let in_slot = (task.slot != 0).then(|| view.slot_tasks(task.service, task.slot)).into_iter().flatten();
    let others = view
        .node_tasks(node)
        .chain(in_slot.filter(|other| !is_node_lost(view, other) || is_leased(view, other)));
    let is_unwanted = |other: &Task| {
        !other.is_wanted() || (view.service(other.service).is_none() && !view.is_one_off(other.service))
    };
    let mut stopping =
        others.filter(|other| other.is_assigned() && !other.status.state.is_ended() && is_unwanted(other));
    stopping.find_map(|other| {
        let theirs = view.task_spec(other)?;
        let written = written(view, other);
        let mut shared = needed
            .iter()
            .filter(|volume| !volume.binds || other.node == Some(node) || is_leased(view, other));
        let volume = &shared.find(|volume| written.iter().any(|other| other.name == volume.name))?.name;
        Some(TaskError::WaitingForWriter {
            task: other.id,
            service: theirs.name.clone(),
            volume: volume.clone(),
        })
    })
}

/// Whether two tasks of one node write to the same volume.
pub(crate) fn write_together(view: &View, one: &Task, other: &Task) -> bool {
    let theirs = written(view, other);
    written(view, one).iter().any(|volume| theirs.iter().any(|other| other.name == volume.name))
}

/// The named volumes that a task may write, and the other places that its slot has written.
fn written(view: &View, task: &Task) -> Vec<SlotVolume> {
    let Some((spec, slot)) = view.task_spec(task).zip(Slot::of_task(view, task)) else { return Vec::new() };
    let others = slot
        .mounts
        .iter()
        .filter(|mount| mount.binding == BindingRule::OnceWritten && slot.record(&mount.name).is_some());
    let others = others.map(|mount| SlotVolume { name: mount.name.clone(), binds: true, writes: true });
    spec.slot_volumes(task.service, task.slot)
        .into_iter()
        .filter(|volume| volume.writes)
        .chain(others)
        .collect()
}

/// Whether the task has a lease that may not have expired yet.
fn is_leased(view: &View, task: &Task) -> bool {
    let node = task.node.and_then(|id| view.node(id));
    node.is_some_and(|node| !node.status.lease_expired)
        && view.task_spec(task).is_some_and(|spec| spec.is_leased())
}
