//! What the manual promises about anonymous volumes and paths of the host, checked on the hosts' disks:
//!
//! - A task finds all that its slot has written there, through releases, crashes, reboots and `stack rm`.
//! - It may find less after the operator has given up the data by name, or has asked for a restore or a failover.
//! - Data that no manager has heard of holds nothing, so a slot may leave it if its node or its service goes away at once.

use std::collections::BTreeMap;

use skep_executor::fake::FakeEvent;
use skep_executor::fake_volumes::FakeData;
use skep_model::{Availability, NodeId, NodeState, OperationKind, TaskAssignment, TaskId};
use skep_store::View;

use super::file::{GLOBAL, PLACES};
use crate::invariants::includes;
use crate::programs::Programs;
use crate::world::World;

#[derive(Debug, Default)]
pub(super) struct PlacesLedger {
    /// By the name of the service. Each has one slot, or one on each node.
    places: BTreeMap<(String, Option<NodeId>), Place>,
}

#[derive(Debug)]
struct Place {
    /// The last task that has started, and where.
    task: TaskId,
    node: NodeId,
    volume: String,
    /// What the volume held when that task last ran.
    data: FakeData,
    /// The node that `volume ls --swarm` has last shown for it.
    shown: Option<NodeId>,
    may_be_left: bool,
}

impl PlacesLedger {
    /// Notes that the operator has told a slot to go on without this volume.
    pub(super) fn given_up(&mut self, volume: &str) {
        for place in self.places.values_mut().filter(|place| volume.starts_with(&place.volume)) {
            place.may_be_left = true;
        }
    }

    pub(super) fn check(&mut self, world: &World, programs: &Programs, view: &View) -> Result<(), String> {
        self.places.iter_mut().for_each(|((service, _), place)| place.read(service, view));
        let machines = world.agents.machines();
        let on_disk = |node: NodeId, task: TaskId| {
            let machine = &machines.iter().find(|(id, _)| *id == node)?.1;
            let volume = machine.places(task).pop()?;
            Some((machine.volumes().remove(&volume)?, volume))
        };
        let started = programs.events.iter().filter(|(event, _)| *event == FakeEvent::Started);
        for (_, task) in started.filter(|(_, task)| PLACES.iter().any(|(name, _)| *name == task.spec.name)) {
            // A node that was cut off may still start a task that has been replaced meanwhile.
            let is_current = view.task(task.id).is_some_and(|it| it.is_wanted());
            if let Some((found, volume)) = on_disk(task.node, task.id).filter(|_| is_current) {
                self.started(task, volume, found)?;
            }
        }
        for place in self.places.values_mut() {
            if let Some((found, _)) = on_disk(place.node, place.task) {
                place.data = found;
            }
        }
        Ok(())
    }

    fn started(&mut self, task: &TaskAssignment, volume: String, found: FakeData) -> Result<(), String> {
        let service = &task.spec.name;
        let slot = (service.clone(), (service == GLOBAL).then_some(task.node));
        if let Some(before) = self.places.get(&slot)
            && !before.may_be_left
            && !includes(&found, &before.data)
        {
            return Err(format!(
                "data left behind: {service} on {} finds {found:?} in {volume}; {before:?}",
                task.node
            ));
        }
        let (task, node) = (task.id, task.node);
        let place = Place { task, node, volume, data: found, shown: None, may_be_left: false };
        self.places.insert(slot, place);
        Ok(())
    }
}

impl Place {
    /// Notes what the swarm announces.
    fn read(&mut self, service: &str, view: &View) {
        let record = match service {
            GLOBAL => view.global_volume(service, self.node, &self.volume),
            _ => view.slot_volume(service, 1, &self.volume),
        };
        let record = record.filter(|record| record.data.is_known());
        // Until the record has followed a task that has left, it shows the earlier node.
        let record = record.filter(|record| self.shown.is_some() || record.node == self.node);
        self.shown = record.map(|record| record.node).or(self.shown);
        let id = self.shown.unwrap_or(self.node);
        let node = view.node(id);
        let takes_tasks = node.is_some_and(|node| {
            node.status.state == NodeState::Ready
                && node.spec.availability == Availability::Active
                && node.keeps_tasks()
        });
        let has_task = view.task(self.task).is_some();
        let operation = view.group_of(id, &self.volume).and_then(|group| group.active());
        self.may_be_left |= operation.is_some_and(|operation| operation.kind != OperationKind::Move)
            || (self.shown.is_none() && !(takes_tasks && has_task));
    }
}
