//! One group while it is being planned.

use std::sync::Arc;

use skep_model::{
    BoundVolume, Change, DataId, GroupVolume, Node, NodeId, OperationKind, OrderReport, Timestamp,
    VolumeGroup, VolumeOrder, VolumeStep,
};
use skep_store::View;

use super::members::Members;
use crate::tasks::new_task::derive_id_value;
use crate::volumes::{user_of, why_directory_stays};

/// A group as it will be written, and what goes with that.
#[derive(Debug)]
pub(super) struct GroupPlan<'v> {
    pub(super) view: &'v View,
    pub(super) now: Timestamp,
    pub(super) group: VolumeGroup,
    pub(super) members: Members<'v>,
    /// Changes to tasks, records and other groups.
    pub(super) changes: Vec<Change>,
    pub(super) wake_at: Option<Timestamp>,
}

impl<'v> GroupPlan<'v> {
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
        self.view.node(node).is_some_and(|node| node.may_be_up())
    }

    /// Whether the node's disk is broken, so that a transfer to it would fail or hang.
    pub(super) fn has_disk_fault(&self, node: NodeId) -> bool {
        self.view.node(node).is_some_and(|node| !node.description.disk_fault.is_empty())
    }

    /// Why this volume's directory cannot move; none if it can, or if it is a plain volume.
    pub(super) fn why_it_stays(&self, volume: &GroupVolume) -> Option<String> {
        if volume.directory.is_empty() {
            return None;
        }
        let mut records = self.view.volumes_named(&volume.name, Some(self.group.node));
        match records.find(|record| user_of(self.view, record).is_some()) {
            Some(record) => why_directory_stays(self.view, record, &volume.directory),
            None => Some("no task uses it".into()),
        }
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
    pub(super) fn is_waiting(&mut self, since: Timestamp, length: std::time::Duration) -> bool {
        let Some(end) = since.wait_end(length, self.now) else { return false };
        self.wake(end);
        true
    }

    pub(super) fn new_id(&self, salt: u128) -> u64 {
        derive_id_value(self.view, self.now, &[self.group.id.value(), salt]) as u64
    }

    /// The volumes that the current operation puts on its destination, or else those that copies hold.
    pub(super) fn carried_volumes(&self) -> Vec<String> {
        let is_carried = |volume: &&GroupVolume| match self.group.active() {
            Some(operation) if operation.kind == OperationKind::Restore => {
                operation.backups.iter().any(|place| place.volume == volume.name)
            }
            Some(operation) if operation.kind == OperationKind::Failover => {
                self.group.copies.iter().any(|copy| copy.node == operation.to && copy.has(&volume.name))
            }
            // What has been sent does not change with the services.
            Some(_) if let Some(order) = &self.group.order => order.volumes.contains(&volume.name),
            Some(_) => self.why_it_stays(volume).is_none(),
            None => volume.directory.is_empty(),
        };
        self.group.volumes.iter().filter(is_carried).map(|volume| volume.name.clone()).collect()
    }

    /// The id that the current operation gives to a volume's data.
    pub(super) fn next_id(&self, volume: &GroupVolume) -> DataId {
        let has_ids = |node| self.view.node(node).is_some_and(|node| node.description.data.is_some());
        let Some(operation) = self.group.active().filter(|operation| has_ids(operation.to)) else {
            return DataId::UNKNOWN;
        };
        // A volume that is restored under its old name goes on with its history.
        let restored = operation
            .backups
            .iter()
            .find(|place| place.volume == volume.name && place.repository == volume.repository());
        let new = (operation.id ^ skep_model::Volume::id_of("", 0, &volume.name).value() as u64).max(1);
        let known = [volume.data.history, restored.map_or(0, |place| place.history)]
            .into_iter()
            .find(|history| *history != 0);
        DataId {
            history: known.unwrap_or(new),
            branch: operation.started_at.as_nanos().max(volume.data.branch.saturating_add(1)),
        }
    }

    /// An order about the carried volumes, as a step of the current operation if there is one.
    pub(super) fn order(&self, step: VolumeStep, node: NodeId) -> VolumeOrder {
        let operation = self.group.active();
        let is_placing = matches!(step, VolumeStep::Promote | VolumeStep::Install);
        let bound = |volume: &GroupVolume| BoundVolume {
            name: volume.name.clone(),
            id: if is_placing { self.next_id(volume) } else { volume.data },
            directory: volume.directory.clone(),
            target: String::new(),
        };
        let volumes = self.carried_volumes();
        let named = self
            .group
            .volumes
            .iter()
            .filter(|volume| step == VolumeStep::Backup || volumes.contains(&volume.name));
        VolumeOrder {
            data: named.map(bound).collect(),
            id: self.new_id(node.value() ^ step as u128),
            group: self.group.id,
            step,
            node,
            since: self.now,
            volumes,
            to: operation.map(|operation| operation.to).into_iter().collect(),
            backups: operation.map(|operation| operation.backups.clone()).unwrap_or_default(),
            before: Vec::new(),
            freeze_limit: self.members.policy().freeze_limit,
            operation: operation.map_or(0, |operation| operation.id),
            data_at: operation.map_or(Timestamp::NEVER, |operation| operation.data_at),
            suffix: operation.map(|operation| operation.suffix()).unwrap_or_default(),
            report: OrderReport::default(),
            is_extra: false,
            paths: Vec::new(),
        }
    }

    /// The changes to write; none if everything stays as it is.
    pub(super) fn into_changes(mut self) -> Vec<Change> {
        self.store(self.group.clone());
        self.changes
    }

    pub(super) fn store(&mut self, group: VolumeGroup) {
        match self.view.volume_group(group.id) {
            Some(stored) if **stored == group => {}
            Some(_) => self.changes.push(Change::Update(group.into())),
            None => self.changes.push(Change::Create(group.into())),
        }
    }
}
