//! Invariants of moves and failovers, checked on the machines' disks:
//!
//! - A container finds all that was written to its volume before, on whichever node.
//! - One that fails over may find less, but never nothing, and no other one runs beside it.
//! - Whatever was written is still in some volume.
//!
//! The first two have one exception (docs/database.md): a slot's first task whose node is marked as down before it has
//! reported the start.

use std::collections::{BTreeMap, BTreeSet};

use skep_executor::fake_volumes::FakeData;
use skep_model::{NodeState, TaskId, TaskState};

use crate::mover::STANDBY;
use crate::programs::Programs;
use crate::world::World;

/// All writes to each volume.
#[derive(Debug, Default)]
pub(super) struct Writes {
    written: BTreeMap<String, FakeData>,
    /// The tasks for which the exception holds.
    unreported: BTreeSet<TaskId>,
    /// Whether the operator has given up a node, and data with it.
    pub(super) is_excused: bool,
}

impl Writes {
    pub(super) fn check(&mut self, world: &World, programs: &Programs) -> Result<(), String> {
        if !world.scenario.has_moves() || self.is_excused {
            return Ok(());
        }
        self.note_unreported(world);
        let disks: BTreeMap<_, _> =
            world.agents.machines().into_iter().map(|(id, it)| (id, it.volumes())).collect();
        let standbys: Vec<_> = programs.writers.values().filter(|task| task.spec.name == STANDBY).collect();
        if let [one, other, ..] = standbys[..] {
            return Err(format!("{STANDBY} runs on {} and on {}", one.node, other.node));
        }
        for task in programs.writers.values() {
            for name in task.spec.written_volumes(task.service, task.slot) {
                let found =
                    disks.get(&task.node).and_then(|disk| disk.get(&name)).cloned().unwrap_or_default();
                let written = self.written.entry(name.clone()).or_default();
                let mut earlier = written
                    .iter()
                    .filter(|(writer, _)| **writer != task.id && !self.unreported.contains(*writer));
                let is_whole = match task.spec.name == STANDBY {
                    true => earlier.next().is_none() || found.keys().any(|writer| *writer != task.id),
                    false => earlier.all(|(writer, count)| found.get(writer) == Some(count)),
                };
                // An unreported task was the first writer: what it lacks, its successor wrote on another node.
                if !is_whole && !self.unreported.contains(&task.id) {
                    return Err(format!(
                        "task {} on {} finds {found:?} in {name}, not {written:?}",
                        task.id, task.node
                    ));
                }
                written.extend(found.get(&task.id).map(|count| (task.id, *count)));
            }
        }
        let is_kept = |writer, count| {
            disks.values().flat_map(BTreeMap::values).any(|data| data.get(writer) >= Some(count))
        };
        match self.written.values().flatten().find(|(writer, count)| !is_kept(writer, count)) {
            Some((writer, _)) => Err(format!("what task {writer} wrote is in no volume any more")),
            None => Ok(()),
        }
    }

    fn note_unreported(&mut self, world: &World) {
        let Some(view) = world.managers.leader().map(|leader| leader.core.control().view()) else { return };
        let first = self.written.values().filter(|writers| writers.len() == 1).flat_map(FakeData::keys);
        for task in
            first.filter_map(|id| view.task(*id)).filter(|task| task.status.state < TaskState::Starting)
        {
            if task.node.and_then(|id| view.node(id)).is_some_and(|node| node.status.state == NodeState::Down)
            {
                self.unreported.insert(task.id);
            }
        }
    }
}
