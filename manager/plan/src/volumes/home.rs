//! Finds the node that has the data of a slot.

use skep_model::{
    Availability, Node, NodeId, NodeState, Task, TaskState, TaskStatus, Timestamp, Volume, VolumeOperation,
    limits,
};
use skep_store::View;

/// The node to which a slot must return.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Home {
    pub(crate) node: NodeId,
    /// When it stops counting, unless the node reports one of the volumes by then.
    pub(crate) until: Option<Timestamp>,
}

/// Where the task's slot last wrote these volumes; none if it never did, or that node no longer counts.
pub(crate) fn home_of(view: &View, task: &Task, volumes: &[String], now: Timestamp) -> Option<Home> {
    // Slot 0 means a global service, whose tasks have a fixed node anyway.
    let service = &view.task_spec(task).filter(|_| task.slot != 0 && !volumes.is_empty())?.name;
    let records = volumes.iter().filter_map(|name| view.slot_volume(service, task.slot, name));
    let (node, status) = match records.filter(|own| holds_data(view, own, now)).max_by_key(|own| own.since) {
        Some(record) => (node_of(view, record)?, last_status(view, record)),
        None => from_history(view, task, volumes, now)?,
    };
    let is_reported = volumes.iter().any(|name| has(node, name));
    let until = status.filter(|_| !is_reported).and_then(|status| report_due(status, now));
    binds(view, node).then_some(Home { node: node.id, until })
}

/// The node with the record's data. A host that has left the swarm and joined again has another id.
pub(crate) fn node_of<'v>(view: &'v View, record: &Volume) -> Option<&'v std::sync::Arc<Node>> {
    view.node(record.node).or_else(|| {
        let mut same = view.nodes().filter(|node| node.description.hostname == record.hostname);
        same.next().filter(|node| has(node, &record.name) && same.next().is_none())
    })
}

/// The node and status of the slot's last task, if that left data there. While some managers run a version without
/// records, this is all that is known.
fn from_history<'v>(
    view: &'v View,
    task: &Task,
    volumes: &[String],
    now: Timestamp,
) -> Option<(&'v std::sync::Arc<Node>, Option<&'v TaskStatus>)> {
    let earlier = view.slot_tasks(task.service, task.slot);
    let begun = earlier.filter(|other| other.id != task.id && other.status.state > TaskState::Accepted);
    let last = begun.max_by_key(|other| (other.meta.created_at, other.id))?;
    let (node, mounted) =
        (view.node(last.node?)?, view.task_spec(last)?.binding_volumes(last.service, last.slot));
    let is_there = |name: &String| {
        has(node, name) || (report_due(&last.status, now).is_some() && !has_left(view, node, name))
    };
    mounted.iter().any(|name| volumes.contains(name) && is_there(name)).then_some((node, Some(&last.status)))
}

/// Whether the record's node has the volume, or may have it without having said so.
pub(crate) fn holds_data(view: &View, record: &Volume, now: Timestamp) -> bool {
    let Some(node) = view.node(record.node).filter(|node| !has(node, &record.name)) else { return true };
    if has_left(view, node, &record.name) {
        return false;
    }
    last_status(view, record).is_some_and(|status| {
        // A node that has yet to connect to a new leader may have started the task long ago.
        let is_live = match node.may_be_there() {
            true => !status.state.is_ended(),
            false => matches!(status.state, TaskState::Starting | TaskState::Running | TaskState::Orphaned),
        };
        is_live || report_due(status, now).is_some()
    })
}

/// Whether the node has set the volume aside, and another one has it without a record. That is so after a move that a
/// restored swarm does not know of.
fn has_left(view: &View, node: &Node, name: &str) -> bool {
    let kept = format!("{name}{}", VolumeOperation::KEPT);
    let is_unclaimed =
        |other: &Node| has(other, name) && view.volumes_named(name, Some(other.id)).next().is_none();
    node.description.volumes.iter().any(|own| own.starts_with(&kept))
        && view.nodes().any(|other| is_unclaimed(other))
}

fn last_status<'v>(view: &'v View, record: &Volume) -> Option<&'v TaskStatus> {
    let deleted = || view.task_record(record.task).map(|task| &task.status);
    view.task(record.task).map(|task| &task.status).or_else(deleted)
}

/// Nodes report a new volume shortly after they have created it. The time by which the node of a task with this status
/// must have done so; none if that is over.
fn report_due(status: &TaskStatus, now: Timestamp) -> Option<Timestamp> {
    status.at.wait_end(limits::VOLUME_REPORT_WAIT, now).filter(|_| status.state > TaskState::Accepted)
}

/// Whether volumes on the node hold tasks there. A node that was drained for maintenance and then shut down still does.
pub(crate) fn binds(view: &View, node: &Node) -> bool {
    let is_out = node.spec.availability == Availability::Drain && node.status.state == NodeState::Down;
    !is_out || (!node.status.given_up && view.cluster().is_some_and(|cluster| cluster.records_volumes()))
}

/// Whether the node has reported a volume of this name.
pub(crate) fn has(node: &Node, volume: &str) -> bool {
    node.description.volumes.binary_search_by(|own| own.as_str().cmp(volume)).is_ok()
}
