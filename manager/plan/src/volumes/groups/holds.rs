//! Keeps tasks off data that is being moved or replaced, and on it until then.

use std::collections::BTreeMap;

use skep_model::{NodeId, Task, TaskError, TaskState, VolumeGroup};
use skep_store::View;

use super::automatic::is_being_drained;
use crate::volumes::Slot;

/// The volumes that no task may get, by node and name, each with the reason.
#[derive(Debug, Default)]
pub(crate) struct Holds(BTreeMap<NodeId, BTreeMap<String, TaskError>>);

impl Holds {
    pub(crate) fn of(view: &View) -> Self {
        let mut holds = Self::default();
        for group in view.volume_groups() {
            holds.add(view, group);
        }
        holds
    }

    pub(crate) fn get(&self, node: NodeId, volume: &str) -> Option<&TaskError> {
        self.0.get(&node)?.get(volume)
    }

    /// Whether what the task writes on this node counts: its slot's data is there, and is not being moved or replaced.
    pub(crate) fn may_write(&self, view: &View, task: &Task, node: NodeId) -> bool {
        let Some(slot) = Slot::of_task(view, task) else { return true };
        slot.records().all(|record| record.node == node)
            && slot.mounts.iter().all(|mount| self.get(node, &mount.name).is_none())
    }

    fn add(&mut self, view: &View, group: &VolumeGroup) {
        let mut hold = |node: NodeId, names: &[String], error: &dyn Fn(String) -> TaskError| {
            let reasons = names.iter().map(|name| (name.clone(), error(name.clone())));
            self.0.entry(node).or_default().extend(reasons);
        };
        for order in &group.leftovers {
            hold(order.node, &order.volumes, &|volume| TaskError::VolumeBeingSetAside { volume });
        }
        let Some(operation) = group.active() else { return };
        let busy = |volume| TaskError::VolumeBusy { volume, operation: operation.kind.to_string() };
        if operation.to != group.node {
            hold(operation.to, &group.names(), &busy);
        }
        let is_there = view.node(group.node).is_some_and(|node| node.may_be_up());
        if !is_there || group.step().is_some_and(|step| step.excludes_tasks()) {
            hold(group.node, &group.names(), &busy);
        }
    }
}

/// Whether the task may run on this node although that is drained, because its volumes have yet to move. That includes the successor
/// of a task that ends meanwhile: a move may take hours, or keep failing.
pub(crate) fn stays_for_move(view: &View, task: &Task, node: NodeId) -> bool {
    let Some(node) = view.node(node).filter(|node| is_being_drained(node)) else { return false };
    let state = task.status.state;
    let may_start = state < TaskState::Running && task.slot != 0 && !node.status.shutting_down;
    let is_moving = |name: &String| {
        view.group_of(node.id, name).is_some_and(|group| group.draining || group.active().is_some())
    };
    let mut volumes = Slot::names_of(view, task);
    // A task that shares another's network can only run beside that.
    if let Some(owner) = task.network_of.as_deref().and_then(|id| view.task(*id)) {
        volumes.extend(Slot::names_of(view, owner));
    }
    (state == TaskState::Running || may_start) && volumes.iter().any(is_moving)
}
