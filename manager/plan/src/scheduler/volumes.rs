//! Sends tasks to the nodes that have their volumes (see `crate::volumes`).
//!
//! A slot that has never run goes to a node that has the volume but no other task of the service, first of all to where
//! it was written last. Each such node attracts only one task: as in Docker Swarm, each replica has its own volume and
//! never gets that of another.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use skep_model::{NodeId, Task, Timestamp};

use super::group::{Group, Text, hostname};
use super::node_set::{Counted, NodeSet};
use super::refusals::Refusals;
use crate::volumes::{Home, binds, has, holds_data, home_of};

/// The nodes that may still receive a task because they have its volumes.
#[derive(Debug, Default)]
pub(super) struct Copies {
    /// The positions of those with the volumes that all slots name, the best one last; none until needed.
    shared: Option<Vec<usize>>,
    /// The positions of those that a task was sent to.
    claimed: BTreeSet<usize>,
}

impl Group {
    /// The node to which the task must return because of these volumes, if any.
    pub(super) fn home(
        &self,
        nodes: &NodeSet<'_>,
        task: &Task,
        volumes: &[String],
        now: Timestamp,
    ) -> Option<Home> {
        let home = home_of(nodes.view, task, volumes, now)?;
        let fits = |node: NodeId| nodes.view.node(node).is_some_and(|node| self.requirements.fits.node(node));
        if fits(home.node) {
            return Some(home);
        }
        // A constraint that leads to another copy is the operator's choice between them.
        let mut copies =
            self.copies(nodes, volumes, now).into_iter().rev().filter_map(|position| nodes.all.get(position));
        Some(copies.find(|other| fits(other.id)).map_or(home, |other| Home { node: other.id, until: None }))
    }

    /// Checks the node that has the task's volumes, and returns its position.
    pub(super) fn send_home(
        &mut self,
        nodes: &mut NodeSet<'_>,
        home: NodeId,
        volumes: &[String],
    ) -> Result<usize, Text> {
        let Some(position) = nodes.position(home) else { return Err(Refusals::default().into()) };
        self.with_copy.claimed.insert(position);
        let Some(refusal) = self.refusal(nodes, position) else { return Ok(position) };
        let node = nodes.view.node(home);
        let volume = volumes.iter().find(|name| node.is_some_and(|node| has(node, name))).or(volumes.first());
        let (volume, host) = (volume.map_or("", String::as_str), hostname(nodes, position));
        Err(format!("no suitable node (volume {volume} is on {host}, which {refusal})").into())
    }

    /// The node that should get a task of a new slot because it has these volumes, if any.
    pub(super) fn next_copy(
        &mut self,
        nodes: &mut NodeSet<'_>,
        volumes: &[String],
        now: Timestamp,
    ) -> Option<NodeId> {
        let is_shared = volumes == self.requirements.volumes;
        let known = self.with_copy.shared.take_if(|_| is_shared);
        let mut copies = known.unwrap_or_else(|| {
            let written = self.written(nodes, volumes, now);
            let mut copies = self.copies(nodes, volumes, now);
            // A copy that the constraints rule out only holds the task back if there is no other.
            let is_allowed = |counted: &Counted<'_>| self.requirements.fits.node(counted.node);
            if nodes
                .all
                .iter()
                .any(|counted| is_allowed(counted) && volumes.iter().any(|name| has(counted.node, name)))
            {
                copies.retain(|&position| nodes.all.get(position).is_some_and(is_allowed));
            }
            // Among copies of which nothing is known, those that can take the task are better.
            copies.sort_by_cached_key(|&position| {
                let record = nodes.all.get(position).and_then(|counted| written.get(&counted.id)).copied();
                (record, self.refusal(nodes, position).is_none())
            });
            copies
        });
        let best =
            std::iter::from_fn(|| copies.pop()).find(|it| !is_shared || !self.with_copy.claimed.contains(it));
        if is_shared {
            self.with_copy.shared = Some(copies);
        }
        Some(nodes.all.get(best?)?.id)
    }

    /// The positions of the free nodes that have the largest number of the volumes, the last node first.
    fn copies(&self, nodes: &NodeSet<'_>, volumes: &[String], now: Timestamp) -> Vec<usize> {
        let written = self.written(nodes, volumes, now);
        let all = nodes.all.iter().zip(&self.node_loads).enumerate().rev();
        let held = all.filter(|(_, (counted, _))| binds(nodes.view, counted.node)).map(
            |(position, (counted, load))| {
                let there = volumes.iter().filter(|name| has(counted.node, name));
                // Other slots do not take a node from one whose volume has a name of its own.
                let is_own = there.clone().any(|name| !self.requirements.volumes.contains(name));
                let is_free = is_own || (load.active == 0 && !self.with_copy.claimed.contains(&position));
                let count = there.count().max(usize::from(written.contains_key(&counted.id)));
                (position, if is_free { count } else { 0 })
            },
        );
        let held: Vec<(usize, usize)> = held.filter(|each| each.1 > 0).collect();
        let most = held.iter().map(|each| each.1).max();
        held.into_iter().filter(|each| Some(each.1) == most).map(|each| each.0).collect()
    }

    /// The nodes that fit the placement and on which any service has written one of the volumes. The best one has the
    /// highest value: the lowest slot, and then the latest task.
    fn written(
        &self,
        nodes: &NodeSet<'_>,
        volumes: &[String],
        now: Timestamp,
    ) -> BTreeMap<NodeId, (Reverse<u32>, Timestamp)> {
        let (view, mut found) = (nodes.view, BTreeMap::new());
        for record in volumes.iter().flat_map(|name| view.volumes_named(name, None)) {
            if view.node(record.node).is_some_and(|node| self.requirements.fits.node(node))
                && holds_data(view, record, now)
            {
                let rank = (Reverse(record.slot), record.since);
                found.entry(record.node).and_modify(|best| *best = rank.max(*best)).or_insert(rank);
            }
        }
        found
    }
}
