//! Invariant: no task serves from an empty or older copy of its volume, unless the operator has given the data up.

use std::collections::BTreeMap;

use skep_model::{NodeId, TaskState};
use skep_store::View;

/// The node on which each volume was last in service.
#[derive(Debug, Default)]
pub(super) struct Data(BTreeMap<String, NodeId>);

impl Data {
    /// Checks the next state.
    pub(super) fn check(&mut self, view: &View) -> Result<(), String> {
        self.0.retain(|_, node| view.node(*node).is_some_and(|node| !node.status.given_up));
        // Whether a move has brought all data is checked on the disks.
        for group in view.volume_groups().filter(|group| group.operation.is_some()) {
            // The record of an earlier move does not undo that the operator has given up the only data.
            let is_given_up = view.node(group.node).is_some_and(|node| node.status.given_up);
            // Nor does it once the slot has gone on and the node returns. A node that was never given up is still remembered.
            let is_left =
                group.names().iter().all(|name| view.volumes_named(name, Some(group.node)).next().is_none());
            if (is_given_up || is_left) && group.active().is_none() && group.copies.is_empty() {
                continue;
            }
            self.0.extend(group.names().into_iter().map(|name| (name, group.node)));
        }
        for task in view.tasks().filter(|task| task.is_wanted() && task.status.state == TaskState::Running) {
            let (Some(spec), Some(node)) = (view.task_spec(task), task.node) else { continue };
            for volume in spec.written_volumes(task.service, task.slot) {
                if let Some(full) = self.0.insert(volume.clone(), node).filter(|full| *full != node) {
                    return Err(format!("task {} runs on {node}, but volume {volume} is on {full}", task.id));
                }
            }
        }
        Ok(())
    }
}
