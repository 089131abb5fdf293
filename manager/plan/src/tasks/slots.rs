//! The slots of a service, and rules for which nodes keep or accept tasks.

use std::collections::BTreeMap;
use std::sync::Arc;

use skep_model::{
    Availability, Node, NodeId, NodeState, ServiceId, ServiceSpec, StopReason, Task, TaskState,
};
use skep_store::View;

/// Identifies a task's slot in its service: a slot number, or the node for a global service (slot 0).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct SlotKey {
    pub(crate) slot: u32,
    /// Only set for global services.
    pub(crate) node: Option<NodeId>,
}

impl SlotKey {
    /// The slot with this number.
    pub(crate) fn slot(slot: u32) -> Self {
        Self { slot, node: None }
    }

    /// The slot of this node, for a global service.
    pub(crate) fn node(node: NodeId) -> Self {
        Self { slot: 0, node: Some(node) }
    }

    /// The slot of this task.
    pub(crate) fn of(task: &Task) -> Self {
        let is_global = task.slot == 0;
        Self { slot: task.slot, node: if is_global { task.node } else { None } }
    }
}

/// The wanted tasks of a service by slot. Usually there is one per slot.
pub(crate) fn wanted_tasks_by_slot(view: &View, service: ServiceId) -> BTreeMap<SlotKey, Vec<&Arc<Task>>> {
    let mut slots: BTreeMap<SlotKey, Vec<&Arc<Task>>> = BTreeMap::new();
    for task in view.wanted_tasks(service) {
        slots.entry(SlotKey::of(task)).or_default().push(task);
    }
    slots
}

/// The other tasks of this one's slot, wanted or not.
pub(crate) fn in_same_slot<'v>(view: &'v View, task: &Task) -> impl Iterator<Item = &'v Arc<Task>> + use<'v> {
    let Task { id, service, slot, .. } = *task;
    let numbered = (slot != 0).then(|| view.slot_tasks(service, slot));
    let on_node = SlotKey::of(task).node.map(|node| view.node_tasks(node));
    let all = numbered.into_iter().flatten().chain(on_node.into_iter().flatten());
    all.filter(move |other| other.service == service && other.id != id)
}

/// The slot numbers, from 1, for which the service has no wanted task.
pub(crate) fn free_slots(view: &View, service: ServiceId) -> impl Iterator<Item = u32> + '_ {
    let count = view.task_counts(service).slots;
    // If there are no gaps, start after the last slot. This saves a search in each of the many rounds that a
    // large service takes.
    let first = if view.last_wanted_slot(service) == count { count.saturating_add(1) } else { 1 };
    let mut taken = view.wanted_slots(service, first).peekable();
    (first..=u32::MAX).filter(move |slot| {
        while taken.next_if(|first| first < slot).is_some() {}
        taken.peek() != Some(slot)
    })
}

/// Whether the task's node is down or removed, so that nothing can be heard about the task.
pub(crate) fn is_node_lost(view: &View, task: &Task) -> bool {
    task.node.is_some_and(|id| view.node(id).is_none_or(|node| node.status.state == NodeState::Down))
}

/// Whether the task's program may be running on a node that can say when it has ended.
pub(crate) fn may_be_running(view: &View, task: &Task) -> bool {
    task.is_assigned() && !task.status.state.is_ended() && !is_node_lost(view, task)
}

/// Whether clients are sent to the task. A node that is only reconnecting keeps its tasks ready.
pub(crate) fn is_ready(view: &View, task: &Task) -> bool {
    let is_there = task.node.and_then(|id| view.node(id)).is_some_and(|node| node.may_be_up());
    task.is_wanted() && task.status.state == TaskState::Running && is_there
}

/// Why a node does not keep its tasks, for users.
pub(crate) fn reason_to_leave(view: &View, id: NodeId) -> StopReason {
    let Some(node) = view.node(id) else { return StopReason::NodeRemoved { node: id.to_string() } };
    let host = node.description.hostname.clone();
    match node.status.state {
        NodeState::Down => StopReason::NodeDown { host },
        _ if node.status.shutting_down => StopReason::NodeShuttingDown { host },
        _ => StopReason::NodeDrained { host },
    }
}

/// Whether a node accepts new tasks.
pub fn takes_tasks(node: &Node) -> bool {
    let ready = node.status.state == NodeState::Ready && node.spec.availability == Availability::Active;
    ready && node.description.can_write() && !node.status.shutting_down
}

/// Whether others connect to the tasks of a spec, over a network or a published port.
pub(crate) fn accepts_connections(spec: &ServiceSpec) -> bool {
    !spec.task.networks.is_empty() || spec.uses_ingress()
}

/// Whether it is to have no tasks. A failed release brings a stop back in the middle of a round, before its slots are removed.
pub(crate) fn is_stopped(service: &skep_model::Service) -> bool {
    service.spec.mode.replicas() == Some(0)
}
