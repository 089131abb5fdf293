//! What the manual promises about data, checked on the hosts' disks:
//!
//! - A task finds all that its slot has written to a volume, under any name of the service.
//! - After a failover or restore, it finds the copy or backup whose time was announced. A recovery never undoes a restore.
//! - It finds nothing only if the volume was removed, or given up by name. The removal or drain of its node is not enough.
//! - A slot writes on one host. Only one that the operator has declared lost may still run an old task.
//! - What was written stays in some volume until the operator removes it, and a job's run starts once.
//!
//! Of the managers' state it reads only what `volume ls --swarm` and `node ls` show.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use skep_executor::fake::FakeEvent;
use skep_executor::fake_volumes::{FakeData, FakeSnapshot};
use skep_model::{NodeId, OperationKind, ServiceId, TaskAssignment, TaskId, Timestamp, VolumeOperation};
use skep_store::View;

use super::file::JOB;
use super::listing::Listing;
use super::places::PlacesLedger;
use crate::invariants::includes;
use crate::programs::Programs;
use crate::world::World;

/// A volume's name, a slot, and whether it is that of the service which shares with nobody.
type Key = (String, u32, bool);

#[derive(Debug, Default)]
pub(crate) struct DataLedger {
    slots: BTreeMap<Key, Slot>,
    /// How much each task has written, and to which volume.
    written: BTreeMap<(TaskId, String), u64>,
    runs: BTreeSet<(ServiceId, u64)>,
    version: u64,
    listing: Listing,
    places: PlacesLedger,
}

#[derive(Debug, Default)]
struct Slot {
    /// Where it last ran, and what its volume held then.
    node: Option<NodeId>,
    data: FakeData,
    /// What else its next task may find, at least.
    accepted: BTreeSet<FakeData>,
    /// The node that the swarm shows for it, and the destination of an operation in progress.
    shown: Option<NodeId>,
    heading_for: Option<NodeId>,
    /// The nodes that were declared lost.
    abandoned: BTreeSet<NodeId>,
    /// The times of the backups that its last restore has undone.
    undone: Option<Range<Timestamp>>,
}

fn key(volume: &str, service: &str, slot: u32) -> Key {
    (volume.to_owned(), slot, service == "app_back")
}

fn is_removed(view: &View, node: NodeId) -> bool {
    view.node(node).is_none()
}

impl DataLedger {
    /// Notes that the operator has removed a volume.
    pub(super) fn removed(&mut self, node: NodeId, name: &str, data: FakeData) {
        self.places.given_up(name);
        self.written.retain(|(task, _), _| !data.contains_key(task));
        for (_, slot) in self.slots.iter_mut().filter(|(key, _)| name.starts_with(&key.0)) {
            let is_its_data = slot.accepted.iter().chain([&slot.data]).any(|it| includes(&data, it));
            if is_its_data || [slot.shown, slot.heading_for].contains(&Some(node)) {
                slot.accept_loss();
            }
        }
    }

    /// Notes that the operator has told the slots of a node's volume to go on without it.
    pub(super) fn given_up(&mut self, node: NodeId, name: &str) {
        self.places.given_up(name);
        for (_, slot) in self.slots.iter_mut().filter(|(key, slot)| key.0 == name && slot.shown == Some(node))
        {
            slot.abandoned.insert(node);
            slot.accept_loss();
        }
    }

    /// `view` is the newest state of any manager.
    pub(crate) fn check(&mut self, world: &World, programs: &Programs, view: &View) -> Result<(), String> {
        let is_new = std::mem::replace(&mut self.version, view.version()) != view.version();
        if is_new {
            self.listing.log_changes(view, &world.events);
            self.read(view, &world.archive.snapshots())?;
        }
        self.places.check(world, programs, view)?;
        let machines = world.agents.machines();
        let disks: BTreeMap<_, _> = machines.iter().map(|(id, it)| (*id, it.volumes())).collect();
        let names =
            |task: &TaskAssignment| Vec::from_iter(task.spec.named_volumes().map(|it| it.1.name.clone()));
        for (_, task) in programs.events.iter().filter(|(event, _)| *event == FakeEvent::Started) {
            let run =
                view.task(task.id).filter(|_| task.spec.name == JOB).map(|it| (it.service, it.spec_version));
            if run.is_some_and(|run| !self.runs.insert(run)) {
                return Err(format!("a run of {JOB} starts for the second time, as task {}", task.id));
            }
            for name in names(task) {
                let Some(found) = disks.get(&task.node).and_then(|disk| disk.get(&name)) else { continue };
                self.started(view, task, &name, found)?;
                // What is still announced stays accepted.
                self.read(view, &world.archive.snapshots())?;
            }
        }
        for (task, name) in
            programs.writers.values().flat_map(|it| names(it).into_iter().map(move |name| (it, name)))
        {
            let Some(found) = disks.get(&task.node).and_then(|disk| disk.get(&name)) else { continue };
            let slot = self.slots.entry(key(&name, &task.spec.name, task.slot)).or_default();
            if slot.node == Some(task.node) {
                slot.data.clone_from(found);
            } else if !slot.abandoned.contains(&task.node) {
                return Err(format!(
                    "two writers: slot {} writes {name} on {} and on {:?}",
                    task.slot, task.node, slot.node
                ));
            }
            self.written.insert((task.id, name), found.get(&task.id).copied().unwrap_or(0));
        }
        let is_kept = |(task, name): &(TaskId, String), count: u64| {
            let mut volumes = disks.values().flatten().filter(|it| it.0.starts_with(name));
            count == 0 || volumes.any(|it| it.1.get(task) >= Some(&count))
        };
        match is_new.then(|| self.written.iter().find(|(key, count)| !is_kept(key, **count))).flatten() {
            Some(((task, name), _)) => Err(format!("deleted unasked: what task {task} wrote to {name}")),
            None => Ok(()),
        }
    }

    fn started(
        &mut self,
        view: &View,
        task: &TaskAssignment,
        name: &str,
        found: &FakeData,
    ) -> Result<(), String> {
        let (own, service) = (key(name, &task.spec.name, task.slot), &task.spec.name);
        let other = self.slots.get(&(own.0.clone(), own.1, !own.2));
        if other.is_some_and(|other| other.data.keys().any(|writer| found.contains_key(writer))) {
            return Err(format!("wrong data: {service} finds that of another service in {name}"));
        }
        let slot = self.slots.entry(own).or_default();
        let is_current = slot.shown == Some(task.node) || view.task(task.id).is_some_and(|it| it.is_wanted());
        if !is_current && slot.abandoned.contains(&task.node) {
            return Ok(());
        }
        if !slot.accepted.iter().chain([&slot.data]).any(|wanted| includes(found, wanted)) {
            let what = if found.keys().all(|writer| *writer == task.id) { "empty" } else { "outdated" };
            return Err(format!(
                "{what} volume: {service}.{} on {} finds {found:?} in {name}; {slot:?}",
                task.slot, task.node
            ));
        }
        (slot.node, slot.data, slot.accepted) = (Some(task.node), found.clone(), BTreeSet::new());
        Ok(())
    }

    /// Notes what the swarm announces.
    fn read(&mut self, view: &View, snapshots: &[FakeSnapshot]) -> Result<(), String> {
        let mut rows: Vec<_> = view.volumes().filter(|row| !row.is_given_up()).collect();
        rows.sort_by_key(|row| (!is_removed(view, row.node), row.since));
        let shown: BTreeMap<Key, NodeId> =
            rows.iter().map(|it| (key(&it.name, &it.service, it.slot), it.node)).collect();
        shown.keys().for_each(|key| _ = self.slots.entry(key.clone()).or_default());
        for (key, slot) in &mut self.slots {
            let (name, now) = (&key.0, shown.get(key).copied().or(slot.shown));
            let operation = now.and_then(|node| view.group_of(node, name)?.operation.as_ref());
            let has_arrived = slot.heading_for == now && operation.is_some_and(|it| it.error.is_empty());
            let before = std::mem::replace(&mut slot.shown, now).filter(|_| !has_arrived);
            slot.abandoned.extend([before, now].into_iter().flatten().filter(|node| is_removed(view, *node)));
            let was_active = slot.heading_for.take().is_some();
            match operation {
                Some(active) if active.ended_at == Timestamp::NEVER => {
                    slot.accept(name, active, snapshots)?
                }
                Some(done) if was_active && done.error.is_empty() && restores_by_hand(done, name) => {
                    slot.undone = Some(done.data_at..done.started_at);
                }
                _ => {}
            }
        }
        Ok(())
    }
}

fn restores_by_hand(operation: &VolumeOperation, name: &str) -> bool {
    !operation.automatic && operation.backups.iter().any(|place| place.volume == name)
}

impl Slot {
    fn accept_loss(&mut self) {
        self.accepted.insert(FakeData::new());
        self.undone = None;
    }

    fn accept(
        &mut self,
        name: &str,
        operation: &VolumeOperation,
        snapshots: &[FakeSnapshot],
    ) -> Result<(), String> {
        let at = operation.data_at;
        self.heading_for = Some(operation.to);
        if operation.kind == OperationKind::Move {
            return Ok(());
        }
        self.undone.take_if(|_| restores_by_hand(operation, name));
        let is_alone = matches!(&operation.backups[..], [place] if place.volume == name);
        if is_alone && self.undone.as_ref().is_some_and(|undone| undone.start < at && at < undone.end) {
            return Err(format!("a recovery undoes the restore of {name}"));
        }
        self.abandoned.extend(self.shown);
        // Of several backups, the time of the newest is announced.
        let is_announced = |it: &&FakeSnapshot| {
            it.volume.starts_with(name) && (it.time == at || (operation.backups.len() > 1 && it.time < at))
        };
        self.accepted.extend(snapshots.iter().filter(is_announced).map(|it| it.data.clone()));
        Ok(())
    }
}
