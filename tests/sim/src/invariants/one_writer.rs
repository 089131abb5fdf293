//! Invariant: a volume of a node has at most one writer. Where services share volumes on purpose, each slot has one.

use std::collections::BTreeMap;

use crate::programs::Programs;

/// Checks the containers that run, whatever managers know of them.
pub(crate) fn check(programs: &Programs, are_shared: bool) -> Result<(), String> {
    let mut written = BTreeMap::new();
    for task in programs.writers.values() {
        for volume in task.spec.written_volumes(task.service, task.slot) {
            if let Some(other) = written.insert(
                (task.node, volume.clone(), are_shared.then_some((&task.spec.name, task.slot))),
                task.id,
            ) {
                return Err(format!(
                    "tasks {other} and {} both write volume {volume} on {}",
                    task.id, task.node
                ));
            }
        }
    }
    Ok(())
}
