//! Keeps the tasks of a slot together while no manager can know yet whether one of them has written data.
//!
//! A node reports a first write a second or two later. A successor that went elsewhere in that time would start without the data.

use std::cell::OnceCell;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use skep_model::{MountRole, NodeId, ServiceId, Task, TaskState};
use skep_store::View;

use crate::placement::project_home::has_started;
use crate::volumes::Slot;

#[derive(Debug, Default)]
pub(super) struct UnreportedWrites<'v> {
    /// The slots of which this run has placed a task.
    placed: BTreeSet<(ServiceId, u32)>,
    /// Where removed services still have tasks, by the service's name and the slot.
    departing: OnceCell<BTreeMap<(&'v str, u32), NodeId>>,
}

impl<'v> UnreportedWrites<'v> {
    pub(super) fn note_placed(&mut self, task: &Task, slot: &Slot<'_>) {
        if slot.current.is_placed_by_data() {
            self.placed.insert((task.service, task.slot));
        }
    }

    /// Whether another task of the slot has got its node in this run. Only the next run can see which.
    pub(super) fn must_wait_for_next_run(&self, task: &Task) -> bool {
        self.placed.contains(&(task.service, task.slot))
    }

    /// The nodes on which an earlier task of the slot may be writing its first data, the likeliest first.
    ///
    /// The slot's current task comes first. Of those that it has replaced, one that is not known to have started comes last.
    pub(super) fn nodes_of(&self, view: &'v View, task: &Task, slot: &Slot<'v>) -> Vec<NodeId> {
        let spec = slot.current;
        if !spec.is_placed_by_data() {
            return Vec::new();
        }
        let may_write = spec.task.container.mounts.iter().any(|mount| {
            !mount.read_only
                && matches!(
                    spec.role_of(mount),
                    MountRole::AnonymousVolume | MountRole::ProjectPath | MountRole::HostPath
                )
        });
        let alive = view
            .slot_tasks(task.service, task.slot)
            .filter(|other| other.is_assigned() && !other.status.state.is_ended())
            .filter(|other| !is_left_behind(view, other));
        // Until it runs, nobody knows whether its image has a `VOLUME`.
        let mut writers =
            Vec::from_iter(alive.filter(|other| may_write || other.status.state < TaskState::Running));
        if writers.is_empty() && may_write {
            let departing = self.departing.get_or_init(|| departing(view));
            return Vec::from_iter(departing.get(&(spec.name.as_str(), slot.number)).copied());
        }
        writers.sort_by_key(|other| {
            Reverse((other.is_wanted(), has_started(other), other.meta.created_at, other.id))
        });
        writers.into_iter().filter_map(|other| other.node).collect()
    }
}

/// Whether the slot has since started on another node. A task that was lost with its node ends only once that node is back.
fn is_left_behind(view: &View, task: &Task) -> bool {
    let has_taken_over = |other: &Task| {
        other.meta.created_at > task.meta.created_at && other.node != task.node && has_started(other)
    };
    !task.is_wanted() && view.slot_tasks(task.service, task.slot).any(|other| has_taken_over(other))
}

fn departing(view: &View) -> BTreeMap<(&str, u32), NodeId> {
    let removed = view.services_with_tasks().filter(|id| view.owner(*id).is_none());
    let mut tasks =
        Vec::from_iter(removed.flat_map(|id| view.service_tasks(id)).filter(|task| task.is_assigned()));
    tasks.sort_by_key(|task| (!task.status.state.is_ended(), task.meta.created_at, task.id));
    tasks
        .into_iter()
        .filter_map(|task| Some(((view.task_spec(task)?.name.as_str(), task.slot), task.node?)))
        .collect()
}
