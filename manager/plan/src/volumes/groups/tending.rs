//! One group while it is being planned.

use std::sync::Arc;

use skep_model::{Change, Node, NodeId, OrderReport, Timestamp, VolumeGroup, VolumeOrder, VolumeStep};
use skep_store::View;

use super::members::Members;
use crate::new_task::derived;
use crate::volumes::binds;

/// A group as it will be written, and what goes with that.
#[derive(Debug)]
pub(super) struct Tending<'v> {
    pub(super) view: &'v View,
    pub(super) now: Timestamp,
    pub(super) group: VolumeGroup,
    pub(super) members: Members<'v>,
    /// Changes to tasks and records.
    pub(super) changes: Vec<Change>,
    pub(super) wake_at: Option<Timestamp>,
}

impl<'v> Tending<'v> {
    pub(super) fn new(view: &'v View, now: Timestamp, group: VolumeGroup) -> Self {
        let members = Members::of(view, group.node, group.names());
        Self { view, now, group, members, changes: Vec::new(), wake_at: None }
    }

    /// The node with the data that counts, unless it was removed.
    pub(super) fn home(&self) -> Option<&'v Arc<Node>> {
        self.view.node(self.group.node)
    }

    /// Whether the node may be running.
    pub(super) fn is_there(&self, node: NodeId) -> bool {
        self.view.node(node).is_some_and(|node| node.may_be_there())
    }

    /// Whether the operator has given up the node with the data.
    pub(super) fn is_given_up(&self) -> bool {
        self.home().is_none_or(|node| !binds(self.view, node))
    }

    /// Whether services use the volumes, and their node is to be emptied.
    pub(super) fn is_drained(&self) -> bool {
        self.home().is_some_and(|home| super::automatic::is_being_drained(home))
            && !self.members.services.is_empty()
    }

    pub(super) fn hostname(&self, node: NodeId) -> String {
        self.view.node(node).map_or_else(|| node.to_string(), |node| node.description.hostname.clone())
    }

    pub(super) fn wake(&mut self, moment: Timestamp) {
        self.wake_at = Some(self.wake_at.map_or(moment, |earlier| earlier.min(moment)));
    }

    /// Whether a wait is not over; the planner then runs again at its end.
    pub(super) fn waits(&mut self, since: Timestamp, length: std::time::Duration) -> bool {
        since.wait_end(length, self.now).map(|end| self.wake(end)).is_some()
    }

    pub(super) fn new_id(&self, salt: u128) -> u64 {
        derived(self.view, self.now, &[self.group.id.value(), salt]) as u64
    }

    /// An order about all volumes, as a step of the current operation if there is one.
    pub(super) fn order(&self, step: VolumeStep, node: NodeId) -> VolumeOrder {
        let operation = self.group.active();
        VolumeOrder {
            id: self.new_id(node.value() ^ step as u128),
            group: self.group.id,
            step,
            node,
            since: self.now,
            volumes: self.group.names(),
            to: operation.map(|own| own.to).into_iter().collect(),
            backups: operation.map(|own| own.backups.clone()).unwrap_or_default(),
            before: Vec::new(),
            freeze_limit: self.members.policy().freeze_limit,
            operation: operation.map_or(0, |own| own.id),
            data_at: operation.map_or(Timestamp::NEVER, |own| own.data_at),
            suffix: operation.map(|own| own.suffix()).unwrap_or_default(),
            report: OrderReport::default(),
        }
    }

    /// The changes to write; none if everything stays as it is.
    pub(super) fn into_changes(mut self) -> Vec<Change> {
        match self.view.volume_group(self.group.id) {
            Some(stored) if **stored == self.group => {}
            Some(_) => self.changes.push(Change::Update(self.group.into())),
            None => self.changes.push(Change::Create(self.group.into())),
        }
        self.changes
    }
}
