//! The write that ends an operation, and makes the new data the one that counts.

use skep_model::{
    BackupPlace, BackupTarget, Change, GroupVolume, Node, ObjectKey, Timestamp, Volume, VolumeOperation,
};

use super::group_plan::GroupPlan;

impl GroupPlan<'_> {
    /// Makes the destination the group's node, and binds the slots to the data there. Does nothing while an older destination
    /// has yet to report the volumes.
    pub(super) fn complete(&mut self, operation: &VolumeOperation) {
        let from = self.group.node;
        let placed = self.carried_volumes();
        // Without an id, a volume that its node has not reported would count as removed.
        let is_ready =
            |to: &Node| to.description.data.is_some() || placed.iter().all(|name| to.has_volume(name));
        let Some(to) = self.view.node(operation.to).filter(|to| is_ready(to)) else { return };
        let mut volumes = self.group.volumes.clone();
        for volume in volumes.iter_mut().filter(|volume| placed.contains(&volume.name)) {
            // The node's version may have changed since the order.
            let mut ordered = self.group.order.iter().flat_map(|order| &order.data);
            let data = ordered
                .find(|bound| bound.name == volume.name && to.description.data.is_some())
                .map(|bound| bound.id);
            if let Some(place) = operation.backups.iter().find(|place| place.volume == volume.name) {
                note_restore(volume, place, operation, self.now);
                self.group.outdate_copies_of(&volume.name);
            }
            volume.data = data.unwrap_or_default();
            self.rebind(volume, to);
        }
        self.group.volumes = volumes;
        if to.id != from {
            self.group.cost = Default::default();
            self.leave_rest(operation, &placed);
            self.leave_behind(from, placed);
        }
        self.group.copies.retain(|copy| copy.node != to.id);
        for part in &mut self.group.merged {
            part.copies.retain(|copy| copy.node != to.id);
        }
        self.group.node = to.id;
        self.group.hostname = to.description.hostname.clone();
        self.group.copied_at = Timestamp::NEVER;
        self.group.draining = false;
        self.end_operation(String::new());
    }

    /// Points the records of the slots that use this volume to its new data on the node `to`.
    fn rebind(&mut self, volume: &GroupVolume, to: &Node) {
        let view = self.view;
        let from = self.group.node;
        // The node has set these aside. Those with an id follow their data.
        let displaced = view
            .volumes_named(&volume.name, Some(to.id))
            .filter(|record| to.id != from && !record.data.is_known());
        self.changes.extend(displaced.map(|record| Change::Remove {
            key: ObjectKey::Volume(record.id),
            version: record.meta.version,
        }));
        for record in view.volumes_named(&volume.name, Some(from)) {
            let hostname = to.description.hostname.clone();
            let since = self.now;
            let data = volume.data;
            let next = Volume { node: to.id, hostname, since, data, left: None, ..Volume::clone(record) };
            self.changes.push(Change::Update(next.into()));
        }
    }

    /// The volumes that were not placed stay a group on the old node, with its id and so with its copies.
    fn leave_rest(&mut self, operation: &VolumeOperation, placed: &[String]) {
        if placed.len() == self.group.volumes.len() {
            return;
        }
        let part = self.split_off(placed);
        let mut rest = std::mem::replace(&mut self.group, part);
        self.group.operation = rest.operation.take();
        rest.order = None;
        rest.draining = false;
        rest.copies.retain(|copy| copy.node != operation.to || !operation.backups.is_empty());
        self.store(rest);
    }
}

/// What was restored is the last good backup from now on, so that a recovery does not undo the restore.
fn note_restore(volume: &mut GroupVolume, place: &BackupPlace, operation: &VolumeOperation, now: Timestamp) {
    let is_own = place.repository == volume.repository()
        || (place.history != 0 && place.history == volume.backup.history)
        || BackupTarget::volume_of(&place.repository).is_some_and(|(name, _)| name == volume.name);
    let state = &mut volume.backup;
    if operation.automatic {
        // A restored swarm may have found later backups than it knew of.
        if operation.backups.iter().all(|other| other.until == place.until)
            && operation.data_at > state.succeeded_at
        {
            state.succeeded_at = operation.data_at;
            state.history = volume.data.history;
        }
        // It has gone back with a volume that lacks its last snapshot.
        if operation.backups.iter().any(|other| other.until == operation.data_at)
            && operation.data_at != Timestamp::NEVER
        {
            state.succeeded_at = state.succeeded_at.min(operation.data_at);
        }
    } else if is_own && place.path.is_empty() {
        // The operation has the time of its newest backup, which this volume may lack.
        let at = if place.until == Timestamp::NEVER {
            operation.data_at
        } else {
            place.until.min(operation.data_at)
        };
        state.ended(&place.target, at, "", now);
        state.history = place.history;
        state.repository = place.repository.clone();
        state.is_dump = false;
        state.is_empty = false;
    }
}
