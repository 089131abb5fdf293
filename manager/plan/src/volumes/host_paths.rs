//! Keeps a task with what it has written to paths outside its project.
//!
//! Such a path may have a database or mere logs, and nothing tells which. So it holds its slot through releases, crashes and
//! reboots, but not against the operator, against the slot's volumes, or against a node that stays away. The record then
//! follows the task, and says what was left behind.

use std::collections::BTreeMap;
use std::sync::Arc;

use skep_model::{
    Availability, Change, DataId, LeftCopy, MountRole, Node, NodeState, Service, Task, Timestamp, Volume,
    directory_volume, limits,
};
use skep_store::View;

use super::home::still_holds_data;
use super::slot::{Slot, may_run_beside, new_record, service_of};
use crate::placement::project_home::has_started;

/// The record of a path that keeps its slot on a node.
#[derive(Clone, Copy, Debug)]
pub(crate) struct HoldingPath<'v> {
    pub(crate) record: &'v Arc<Volume>,
    node: &'v Node,
}

impl<'v> HoldingPath<'v> {
    /// None if the slot has written no such path, or the operator has sent it away from that node.
    pub(crate) fn of(view: &'v View, slot: &Slot<'v>) -> Option<Self> {
        slot.host_path_records().find_map(|record| {
            let node = view.node(record.node)?;
            let may_stay =
                node.spec.availability != Availability::Drain && may_run_beside(view, slot.current, record);
            may_stay.then_some(Self { record, node })
        })
    }

    /// When the slot stops waiting for its node. None unless that is down, and still waited for.
    pub(crate) fn wait_end(self, now: Timestamp) -> Option<Timestamp> {
        if self.node.status.state != NodeState::Down {
            return None;
        }
        self.node.status.since.full_wait_end(limits::HOST_PATH_WAIT, now)
    }

    pub(crate) fn holds_at(self, now: Timestamp) -> bool {
        self.node.status.state != NodeState::Down || self.wait_end(now).is_some()
    }
}

/// Whether the record stands for a path outside the project that its service still mounts.
pub fn is_host_path(view: &View, record: &Volume) -> bool {
    let Some(service) = service_of(view, record) else { return false };
    let paths = service.spec.writable_paths(service.id, record.slot, &service.spec, MountRole::HostPath);
    paths.iter().any(|path| directory_volume(path) == record.name)
}

/// The changes that record where the slots of a service write their paths now.
///
/// Only a task that has started counts. One that a node has rejected, most likely for lack of the path, has left nothing behind.
pub(super) fn follow_tasks(view: &View, service: &Service, now: Timestamp) -> Vec<Change> {
    let mut started: Vec<&Arc<Task>> =
        view.wanted_tasks(service.id).filter(|task| has_started(task)).collect();
    started.sort_by_key(|task| (task.meta.created_at, task.id));
    let newest_of_slots: BTreeMap<u32, &Arc<Task>> =
        started.into_iter().map(|task| (task.slot, task)).collect();
    let mut changes = Vec::new();
    for task in newest_of_slots.into_values() {
        let node = task.node.and_then(|id| view.node(id)).filter(|node| still_holds_data(node));
        if let (Some(node), Some(slot)) = (node, Slot::of_task(view, task)) {
            changes.extend(slot.host_paths.iter().filter_map(|name| follow(&slot, name, task, node, now)));
        }
    }
    changes
}

fn follow(slot: &Slot<'_>, name: &str, task: &Task, node: &Node, now: Timestamp) -> Option<Change> {
    let is_written = node.volume(name).is_some_and(|volume| !volume.dispensable);
    let here = new_record(&slot.current.name, slot.number, name, node, task.id, now);
    match slot.record(name) {
        None if is_written => Some(Change::Create(here.into())),
        Some(known) if known.node != node.id => {
            let left = LeftCopy { hostname: known.hostname.clone(), at: now, found_another: is_written };
            let directory = known.directory.clone();
            let moved =
                Volume { meta: known.meta, left: Some(left), data: DataId::UNKNOWN, directory, ..here };
            Some(Change::Update(moved.into()))
        }
        _ => None,
    }
}
