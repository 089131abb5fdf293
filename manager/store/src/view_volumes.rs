//! Queries for volumes and backup targets in a view.

use std::sync::Arc;

use skep_model::{BackupTarget, Kind, NodeId, ObjectKey, Volume, VolumeGroup, VolumeGroupId, VolumeId};

use crate::reads::View;

impl View {
    pub fn volume_group(&self, id: VolumeGroupId) -> Option<&Arc<VolumeGroup>> {
        self.reading_one(ObjectKey::VolumeGroup(id)).volume_groups.get(&id)
    }

    pub fn volume_groups(&self) -> impl Iterator<Item = &Arc<VolumeGroup>> {
        self.reading(&[Kind::VolumeGroup]).volume_groups.values()
    }

    /// The group of the volume with this name on this node.
    pub fn group_of(&self, node: NodeId, volume: &str) -> Option<&Arc<VolumeGroup>> {
        let tables = self.reading(&[Kind::VolumeGroup]);
        let end = |value| (volume.to_owned(), node, VolumeGroupId::new(value));
        tables
            .indexes
            .grouped
            .range(end(0)..=end(u128::MAX))
            .find_map(|entry| tables.volume_groups.get(&entry.2))
    }

    pub fn backup_targets(&self) -> impl Iterator<Item = &Arc<BackupTarget>> {
        self.reading(&[Kind::BackupTarget]).backup_targets.values()
    }

    /// The target with this name. An empty name means the one that was added first.
    pub fn backup_target(&self, name: &str) -> Option<&Arc<BackupTarget>> {
        let named = self.backup_targets().filter(|target| name.is_empty() || target.name == name);
        named.min_by_key(|target| target.meta.created_at)
    }

    /// The record of a volume in one slot of the service with this name.
    pub fn slot_volume(&self, service: &str, slot: u32, name: &str) -> Option<&Arc<Volume>> {
        let id = Volume::id_of(service, slot, name);
        self.reading_one(ObjectKey::Volume(id)).volumes.get(&id)
    }

    /// The records of any service that mounts this name, in one slot or in the order of all.
    pub fn volumes_mounted(
        &self,
        name: &str,
        slot: Option<u32>,
    ) -> impl Iterator<Item = &Arc<Volume>> + use<'_> {
        let tables = self.reading(&[Kind::Volume]);
        let end = |number, id| (name.to_owned(), slot.unwrap_or(number), VolumeId::new(id));
        tables
            .indexes
            .slot_volumes
            .range(end(0, 0)..=end(u32::MAX, u128::MAX))
            .filter_map(|it| tables.volumes.get(&it.2))
    }

    /// The records of the anonymous volumes in one slot of the service with this name.
    pub fn anonymous_volumes(
        &self,
        service: &str,
        slot: u32,
    ) -> impl Iterator<Item = &Arc<Volume>> + use<'_> {
        let tables = self.reading(&[Kind::Volume]);
        let end = |id| (service.to_owned(), slot, VolumeId::new(id));
        tables
            .indexes
            .anonymous_volumes
            .range(end(0)..=end(u128::MAX))
            .filter_map(|it| tables.volumes.get(&it.2))
    }

    /// The same in all its slots.
    pub fn anonymous_volumes_of_service(
        &self,
        service: &str,
    ) -> impl Iterator<Item = &Arc<Volume>> + use<'_> {
        let tables = self.reading(&[Kind::Volume]);
        let end = |slot, id| (service.to_owned(), slot, VolumeId::new(id));
        let keys = tables.indexes.anonymous_volumes.range(end(0, 0)..=end(u32::MAX, u128::MAX));
        keys.filter_map(|key| tables.volumes.get(&key.2))
    }

    /// All records of data, by id: those of slots, and those of global services.
    pub fn data_records(&self) -> impl Iterator<Item = &Arc<Volume>> {
        self.reading(&[Kind::Volume]).volumes.values()
    }

    /// The records that bind slots to their data, by id.
    pub fn volumes(&self) -> impl Iterator<Item = &Arc<Volume>> {
        self.data_records().filter(|record| !record.is_global())
    }

    /// The record of a volume that the global service with this name has on a node.
    pub fn global_volume(&self, service: &str, node: NodeId, name: &str) -> Option<&Arc<Volume>> {
        let id = Volume::global_id_of(service, node, name);
        self.reading_one(ObjectKey::Volume(id)).volumes.get(&id)
    }

    /// The slots' records of the volumes with this name, on one node or on all.
    pub fn volumes_named(
        &self,
        name: &str,
        node: Option<NodeId>,
    ) -> impl Iterator<Item = &Arc<Volume>> + use<'_> {
        let tables = self.reading(&[Kind::Volume]);
        let end = |value| (name.to_owned(), node.unwrap_or(NodeId::new(value)), VolumeId::new(value));
        tables.indexes.volumes.range(end(0)..=end(u128::MAX)).filter_map(|entry| tables.volumes.get(&entry.2))
    }
}
