//! Invariant: no task serves from an empty or older copy of its volume, unless the operator has given the data up.

use std::collections::{BTreeMap, BTreeSet};

use skep_model::{NodeId, TaskState};
use skep_store::View;

#[derive(Debug, Default)]
pub(super) struct Data {
    /// The node on which each volume was last in service.
    homes: BTreeMap<String, NodeId>,
    /// The volumes that had a record in the last state.
    recorded: BTreeSet<String>,
}

impl Data {
    /// Checks the next state.
    pub(super) fn check(&mut self, view: &View) -> Result<(), String> {
        // The ledger checks that only the operator ends a record.
        let recorded =
            view.volumes().filter(|record| !record.is_given_up()).map(|record| record.name.clone());
        let before = std::mem::replace(&mut self.recorded, recorded.collect());
        let has_ended = |name: &String| before.contains(name) && !self.recorded.contains(name);
        self.homes.retain(|name, node| !has_ended(name) && view.node(*node).is_some());
        // Whether a move has brought all data is checked on the disks.
        for group in view.volume_groups().filter(|group| group.operation.is_some()) {
            // The record of an earlier move does not undo that the operator has given up the only data.
            let is_left =
                group.names().iter().all(|name| view.volumes_named(name, Some(group.node)).next().is_none());
            if is_left && group.active().is_none() && group.copies.is_empty() {
                continue;
            }
            self.homes.extend(group.names().into_iter().map(|name| (name, group.node)));
        }
        for task in view.tasks().filter(|task| task.is_wanted() && task.status.state == TaskState::Running) {
            let (Some(spec), Some(node)) = (view.task_spec(task), task.node) else { continue };
            for volume in spec.written_volumes(task.service, task.slot) {
                if let Some(full) = self.homes.insert(volume.clone(), node).filter(|full| *full != node) {
                    return Err(format!("task {} runs on {node}, but volume {volume} is on {full}", task.id));
                }
            }
        }
        Ok(())
    }
}
