//! Invariant: a volume of a node has at most one writer. Where services share volumes on purpose, each slot has one,
//! under whatever name its service runs.

use std::collections::BTreeMap;

use crate::operator::first_name;
use crate::programs::Programs;

/// Checks the containers that run, whatever managers know of them.
pub(crate) fn check(programs: &Programs, are_shared: bool) -> Result<(), String> {
    let mut written = BTreeMap::new();
    for task in programs.writers.values() {
        let writer = are_shared.then(|| (first_name(&task.spec.name), task.slot));
        for volume in task.spec.written_volumes(task.service, task.slot) {
            if let Some(other) = written.insert((task.node, volume.clone(), writer), task.id) {
                return Err(format!(
                    "tasks {other} and {} both write volume {volume} on {}",
                    task.id, task.node
                ));
            }
        }
    }
    Ok(())
}
