//! Finds tasks that still write to a volume while they stop.

use skep_model::{NodeId, Task};
use skep_store::View;

use crate::slots::node_lost;

/// Why the task must not start on this node yet; none if it may.
///
/// It waits for every stopping task that writes one of its volumes there, however long that takes. Other nodes can reach
/// a volume with driver options, so it waits for the earlier tasks of its slot there too, unless their node is lost
/// and they have no lease there any more.
pub(crate) fn stopping_writer(view: &View, task: &Task, node: NodeId) -> Option<String> {
    let spec = view.task_spec(task).filter(|spec| spec.has_named_volumes())?;
    let own = spec.slot_volumes(task.service, task.slot);
    let in_slot = (task.slot != 0).then(|| view.slot_tasks(task.service, task.slot)).into_iter().flatten();
    let others = view
        .node_tasks(node)
        .chain(in_slot.filter(|other| !node_lost(view, other) || is_leased(view, other)));
    let is_unwanted = |other: &Task| !other.is_wanted() || view.service(other.service).is_none();
    let mut stopping =
        others.filter(|other| other.is_given() && !other.status.state.is_ended() && is_unwanted(other));
    stopping.find_map(|other| {
        let theirs = view.task_spec(other)?;
        let written = theirs.written_volumes(other.service, other.slot);
        let mut shared =
            own.iter().filter(|volume| volume.writes && (!volume.binds || other.node == Some(node)));
        let volume = &shared.find(|volume| written.contains(&volume.name))?.name;
        Some(format!(
            "waiting for task {} of {} to stop, which writes to volume {volume}",
            other.id, theirs.name
        ))
    })
}

/// Whether the task has a lease that may not have expired yet.
fn is_leased(view: &View, task: &Task) -> bool {
    let node = task.node.and_then(|id| view.node(id));
    node.is_some_and(|node| !node.status.lease_expired)
        && view.task_spec(task).is_some_and(|spec| spec.is_leased())
}
