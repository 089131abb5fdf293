//! Keeps tasks off data that is being moved or replaced, and on it until then.

use std::collections::BTreeMap;

use skep_model::{NodeId, Task, Timestamp, VolumeGroup};
use skep_store::View;

use super::automatic::is_being_drained;
use super::members::volumes_of;
use super::tending::Tending;

/// The volumes that no task may get, by node and name, each with the reason for users.
#[derive(Debug, Default)]
pub(crate) struct Holds(BTreeMap<(NodeId, String), String>);

impl Holds {
    pub(crate) fn of(view: &View, now: Timestamp) -> Self {
        let mut holds = Self::default();
        view.volume_groups().for_each(|group| holds.add(view, now, group));
        holds
    }

    /// Why the task cannot start anywhere: its slot's data is held.
    pub(crate) fn of_slot(&self, view: &View, task: &Task) -> Option<&String> {
        let service = &view.task_spec(task).filter(|_| !self.0.is_empty())?.name;
        let held = |name: String| self.0.get(&(view.slot_volume(service, task.slot, &name)?.node, name));
        volumes_of(view, task).into_iter().find_map(held)
    }

    /// Why the task cannot run on this node.
    pub(crate) fn on(&self, view: &View, task: &Task, node: NodeId) -> Option<&String> {
        let volumes = (!self.0.is_empty()).then(|| volumes_of(view, task))?;
        volumes.into_iter().find_map(|name| self.0.get(&(node, name)))
    }

    fn add(&mut self, view: &View, now: Timestamp, group: &VolumeGroup) {
        let mut hold = |node: NodeId, names: &[String], what: &str| {
            self.0.extend(
                names.iter().map(|name| ((node, name.clone()), format!("waiting for volume {name} {what}"))),
            );
        };
        for order in &group.leftovers {
            hold(order.node, &order.volumes, "with outdated data to be set aside");
        }
        if let Some(operation) = group.active() {
            let what = format!("during its {}", operation.kind);
            if operation.to != group.node {
                hold(operation.to, &group.names(), &what);
            }
            let is_there = view.node(group.node).is_some_and(|node| node.may_be_there());
            if !is_there || group.step().is_some_and(|step| step.excludes_tasks()) {
                hold(group.node, &group.names(), &what);
            }
        } else if !view.node(group.node).is_some_and(|node| node.may_be_there())
            && Tending::new(view, now, group.clone()).needs_recovery()
        {
            hold(group.node, &group.names(), "to be recovered from a copy or a backup: see \"skep doctor\"");
        }
    }
}

/// Whether the task runs on although its node is drained, until its volumes are ready to move.
pub(crate) fn stays_for_move(view: &View, task: &Task, node: NodeId) -> bool {
    let is_moving =
        |name: &String| view.group_of(node, name).is_some_and(|it| it.draining || it.active().is_some());
    task.status.state == skep_model::TaskState::Running
        && view.node(node).is_some_and(|node| is_being_drained(node))
        && volumes_of(view, task).iter().any(is_moving)
}
