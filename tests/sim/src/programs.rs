//! The programs in containers: a bad release crashes, and a database takes time to stop.

use std::collections::BTreeMap;
use std::time::Duration;

use skep_executor::fake::{FakeContainer, FakeEvent, NEVER_READY};
use skep_model::{TaskAssignment, TaskId};

use crate::chance::Chance;
use crate::owner::BAD_IMAGE;
use crate::releaser::FINITE;
use crate::world::{Stream, World};

/// The command of a program that fails within a second.
pub(crate) const CRASH: &str = "crash";
/// The command of one that succeeds after some seconds.
pub(crate) const SLOW: &str = "slow";

/// What runs on all machines.
#[derive(Debug)]
pub(crate) struct Programs {
    chance: Chance,
    /// The time of the last step.
    pub(crate) now: Duration,
    /// What agents did in the last step.
    pub(crate) events: Vec<(FakeEvent, TaskAssignment)>,
    /// The running containers that have a named volume.
    pub(crate) writers: BTreeMap<TaskId, TaskAssignment>,
    /// When containers end, and with which exit code.
    ends: BTreeMap<TaskId, (Duration, i32)>,
}

impl Programs {
    pub(crate) fn new(world: &World) -> Self {
        let (writers, ends) = Default::default();
        let chance = world.stream(Stream::Programs, 0);
        Self { chance, now: Duration::ZERO, events: Vec::new(), writers, ends }
    }

    /// Takes note of what agents have done, and ends the programs whose time has come.
    pub(crate) fn step(&mut self, world: &World) {
        self.now = world.events.elapsed();
        self.events.clear();
        let machines = world.agents.machines();
        if world.scenario.has_data() {
            machines
                .iter()
                .for_each(|(_, machine)| machine.tick(world.plant != Some(crate::plant::Plant::NoLease)));
        }
        for (event, task) in machines.iter().flat_map(|(_, machine)| machine.take_events()) {
            self.note(world, event, &task);
            self.events.push((event, task));
        }
        let runs = |task| machines.iter().find(|(_, it)| it.container(task) == Some(FakeContainer::Running));
        self.writers.retain(|task, _| runs(*task).is_some());
        for (task, (_, code)) in self.ends.extract_if(.., |_, (at, _)| *at <= self.now) {
            runs(task).into_iter().for_each(|(_, machine)| machine.end(task, code));
        }
    }

    fn note(&mut self, world: &World, event: FakeEvent, task: &TaskAssignment) {
        let TaskAssignment { id, slot, node, spec, .. } = task;
        world.events.note(format_args!("{event:?} {}.{slot} {id} on {node}", spec.name));
        match event {
            FakeEvent::Started if spec.task.container.command == [NEVER_READY] => {
                self.ends.insert(*id, (self.now + self.chance.millis(4_000, 12_000), 1));
            }
            FakeEvent::Started if spec.task.container.command == [SLOW] => {
                self.ends.insert(*id, (self.now + self.chance.millis(500, 8_000), 0));
            }
            FakeEvent::Started
                if spec.task.container.image == BAD_IMAGE || spec.task.container.command == [CRASH] =>
            {
                let at = self.now + self.chance.millis(50, 1_000);
                self.ends.insert(*id, (at, 1));
            }
            FakeEvent::Started if spec.task.container.command == [FINITE] => {
                self.ends.insert(*id, (self.now + self.chance.millis(50, 1_500), 0));
            }
            FakeEvent::Started if spec.has_named_volumes() => drop(self.writers.insert(*id, task.clone())),
            FakeEvent::Stopped if spec.has_named_volumes() => {
                self.ends.entry(*id).or_insert((self.now + self.chance.millis(100, 8_000), 0));
            }
            _ => {}
        }
    }
}
