//! Invariant: no slot runs twice.

use std::collections::BTreeMap;

use skep_executor::fake::FakeContainer;
use skep_model::{ServiceId, TaskId};
use skep_store::View;

use crate::world::World;

/// Checks that no slot of a service has two running containers, on any nodes.
pub(crate) fn one_task_a_slot(world: &World, view: &View) -> Result<(), String> {
    let mut slots: BTreeMap<(ServiceId, u32), TaskId> = BTreeMap::new();
    for (_, machine) in world.agents.machines() {
        let containers = machine.containers().into_iter();
        for (id, _) in containers.filter(|(_, state)| *state == FakeContainer::Running) {
            // Slot 0 is that of a global service on every node.
            let Some(task) = view.task(id).filter(|task| task.slot != 0) else { continue };
            if let Some(other) = slots.insert((task.service, task.slot), id) {
                return Err(format!("slot {} of {} runs twice: {other} and {id}", task.slot, task.service));
            }
        }
    }
    Ok(())
}
