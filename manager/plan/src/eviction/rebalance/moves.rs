//! Finds the smallest set of moves that spreads a service evenly again.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use skep_model::{NodeId, Service, ServiceMode, Task, TaskId, TaskState, Timestamp, UpdateState};
use skep_store::View;

use crate::placement::scheduler::{Group, NodeSet};

/// A task to be moved to another node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Move {
    pub task: TaskId,
    /// Slot number among the replicas.
    pub slot: u32,
    /// The node it runs on.
    pub from: NodeId,
    /// The node it should move to.
    pub to: NodeId,
}

/// The moves after which the numbers of tasks differ by at most one between branches of a spread preference,
/// and between nodes within a branch, as far as nodes have room. The most useful moves come first.
///
/// Empty for services whose tasks must not be moved: those that are not replicated, have an unfinished
/// update, or use volumes on their nodes.
pub fn moves(view: &View, service: &Arc<Service>, now: Timestamp) -> Vec<Move> {
    moves_to(view, service, now, |_| true)
}

/// The same, but only with moves to nodes for which `may_receive` is true.
pub(super) fn moves_to(
    view: &View,
    service: &Arc<Service>,
    now: Timestamp,
    may_receive: impl Fn(NodeId) -> bool,
) -> Vec<Move> {
    if !may_move(service) {
        return Vec::new();
    }
    let mut nodes = NodeSet::new(view);
    let mut group = Group::new(&nodes, service.id, service.spec_version, &service.spec, now);
    let shares_network =
        !service.spec.task.network_of.is_empty() || view.network_sharers(&service.spec.name).next().is_some();
    if group.requirements.holds_to_nodes() || shares_network {
        return Vec::new();
    }
    // Do not count tasks that are being shut down: they have already been replaced.
    for node_load in &mut group.node_loads {
        node_load.forget_tasks();
    }
    let mut movable: BTreeMap<usize, Vec<&Arc<Task>>> = BTreeMap::new();
    for task in view.wanted_tasks(service.id).filter(|task| !task.status.state.is_ended()) {
        let Some(position) = task.node.and_then(|node| nodes.position(node)) else { continue };
        if let Some(node_load) = group.node_loads.get_mut(position) {
            node_load.active += 1;
        }
        if task.status.state == TaskState::Running && !crate::tasks::handover::has_data(view, task) {
            movable.entry(position).or_default().push(task);
        }
    }
    // Do not move tasks away from nodes that accept no new ones, such as paused nodes.
    movable.retain(|&position, _| group.may_fit(&mut nodes, position));
    let open = (0..nodes.all.len()).filter(|&position| {
        let node = nodes.all.get(position).map(|info| info.node.id);
        node.is_some_and(&may_receive)
    });
    let open: BTreeSet<usize> = open.collect();
    let all = (0..nodes.all.len()).collect();
    let mut leveller = Balancer { nodes, group, movable, open, moves: Vec::new() };
    leveller.level(all, 0);
    leveller.moves
}

/// Moves tasks from the fullest part to the emptiest until all parts are level, starting with the outermost
/// spread preference. Each of these moves is needed, because moves within a part do not change the balance
/// between parts.
struct Balancer<'v> {
    nodes: NodeSet<'v>,
    group: Group,
    movable: BTreeMap<usize, Vec<&'v Arc<Task>>>,
    /// Nodes that may receive tasks and are not known to be full.
    open: BTreeSet<usize>,
    moves: Vec<Move>,
}

impl Balancer<'_> {
    fn level(&mut self, positions: Vec<usize>, depth: usize) {
        let parts = self.parts(&positions, depth);
        while let Some((from, to)) = self.next_pair(&parts, depth) {
            self.shift(from, to);
        }
        if depth < self.group.requirements.spread.len() {
            for part in parts {
                self.level(part, depth + 1);
            }
        }
    }

    /// The branches at this depth. After the last preference, each node is a branch.
    fn parts(&self, positions: &[usize], depth: usize) -> Vec<Vec<usize>> {
        let Some(label) = self.group.requirements.spread.get(depth) else {
            return positions.iter().map(|&position| vec![position]).collect();
        };
        let mut parts: BTreeMap<&str, Vec<usize>> = BTreeMap::new();
        for &position in positions {
            let value = self.nodes.all.get(position).and_then(|info| label.label(info.node));
            parts.entry(value.unwrap_or_default()).or_default().push(position);
        }
        parts.into_values().collect()
    }

    /// Picks a node to take a task from and a node to move it to, if two parts differ by at least two.
    fn next_pair(&mut self, parts: &[Vec<usize>], depth: usize) -> Option<(usize, usize)> {
        let mut by_tasks: Vec<(u32, &Vec<usize>)> =
            parts.iter().map(|part| (self.tasks(part), part)).collect();
        by_tasks.sort_by_key(|(tasks, part)| (*tasks, part.first().copied()));
        let (most, giver) = by_tasks.iter().rev().find(|(_, part)| self.can_give(part))?;
        for (_, receiver) in by_tasks.iter().take_while(|(least, _)| least + 2 <= *most) {
            if let Some(to) = self.emptiest(receiver, depth + 1) {
                return Some((self.fullest(giver, depth + 1)?, to));
            }
        }
        None
    }

    fn tasks(&self, part: &[usize]) -> u32 {
        part.iter().filter_map(|&position| self.group.node_loads.get(position)).map(|load| load.active).sum()
    }

    fn can_give(&self, part: &[usize]) -> bool {
        part.iter().any(|position| self.movable.get(position).is_some_and(|tasks| !tasks.is_empty()))
    }

    /// The node in a part that should get the next task, considering the inner preferences.
    fn emptiest(&mut self, part: &[usize], depth: usize) -> Option<usize> {
        if let [position] = *part {
            return self.has_room(position).then_some(position);
        }
        let mut parts = self.parts(part, depth);
        parts.sort_by_key(|part| (self.tasks(part), part.first().copied()));
        parts.iter().find_map(|part| self.emptiest(part, depth + 1))
    }

    fn fullest(&self, part: &[usize], depth: usize) -> Option<usize> {
        if let [position] = *part {
            return self.can_give(part).then_some(position);
        }
        let mut parts = self.parts(part, depth);
        parts.sort_by_key(|part| (std::cmp::Reverse(self.tasks(part)), part.first().copied()));
        parts.iter().find_map(|part| self.fullest(part, depth + 1))
    }

    /// Whether the node can take another task. A full node stays full during planning, because a moved task
    /// frees its resources only once its replacement runs.
    fn has_room(&mut self, position: usize) -> bool {
        if !self.open.contains(&position) {
            return false;
        }
        let failing = self.group.node_loads.get(position).is_none_or(|node_load| node_load.back_off() > 0);
        let room = !failing && self.group.refusal(&mut self.nodes, position).is_none();
        if !room {
            self.open.remove(&position);
        }
        room
    }

    fn shift(&mut self, from: usize, to: usize) {
        let Some(task) = self.movable.get_mut(&from).and_then(Vec::pop) else { return };
        let Some((target, _)) = self.group.take(&mut self.nodes, to) else { return };
        if let Some(node_load) = self.group.node_loads.get_mut(from) {
            node_load.active = node_load.active.saturating_sub(1);
        }
        if let Some(source) = task.node {
            self.moves.push(Move { task: task.id, slot: task.slot, from: source, to: target });
        }
    }
}

/// Whether tasks of the service may be moved now: it is replicated, and has no running or paused update.
pub(super) fn may_move(service: &Arc<Service>) -> bool {
    let state = service.update.as_ref().map(|update| update.state);
    let settled = matches!(state, None | Some(UpdateState::Completed | UpdateState::RollbackCompleted));
    settled && matches!(service.spec.mode, ServiceMode::Replicated { .. })
}
