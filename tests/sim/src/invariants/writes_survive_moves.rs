//! Invariants of moves and failovers, checked on the machines' disks:
//!
//! - A container finds all that was written to its volume before, on whichever node.
//! - One that fails over may find less, but never nothing, and no other one runs beside it.
//! - Whatever was written is still in some volume.
//!
//! A container may find less in a volume whose node the operator has given up.

use std::collections::{BTreeMap, BTreeSet};

use skep_executor::fake_volumes::FakeData;
use skep_model::NodeId;
use skep_store::View;

use crate::mover::STANDBY;
use crate::programs::Programs;
use crate::world::World;

/// All writes to each volume.
#[derive(Debug, Default)]
pub(super) struct Writes {
    written: BTreeMap<String, FakeData>,
    given_up: BTreeSet<String>,
    /// The node that each volume was last bound to.
    nodes: BTreeMap<String, NodeId>,
}

impl Writes {
    pub(super) fn check(&mut self, world: &World, programs: &Programs) -> Result<(), String> {
        if !world.scenario.has_moves() {
            return Ok(());
        }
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
                let mut earlier = written.iter().filter(|(writer, _)| **writer != task.id);
                let is_whole = match task.spec.name == STANDBY {
                    true => earlier.next().is_none() || found.keys().any(|writer| *writer != task.id),
                    false => earlier.all(|(writer, count)| found.get(writer) == Some(count)),
                };
                if !is_whole && !self.given_up.contains(&name) {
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

    pub(super) fn note(&mut self, view: &View) {
        let before =
            std::mem::replace(&mut self.nodes, view.volumes().map(|it| (it.name.clone(), it.node)).collect());
        let lost =
            before.into_iter().filter(|(_, node)| view.node(*node).is_some_and(|node| node.status.given_up));
        self.given_up.extend(lost.map(|(name, _)| name));
    }
}
