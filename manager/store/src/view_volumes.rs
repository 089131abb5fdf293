//! Queries for the records of volumes in a view.

use std::sync::Arc;

use skep_model::{Kind, NodeId, ObjectKey, Volume, VolumeId};

use crate::reads::View;

impl View {
    /// The record of a volume in one slot of the service with this name.
    pub fn slot_volume(&self, service: &str, slot: u32, name: &str) -> Option<&Arc<Volume>> {
        let id = Volume::id_of(service, slot, name);
        self.reading_one(ObjectKey::Volume(id)).volumes.get(&id)
    }

    /// All records of volumes, by id.
    pub fn volumes(&self) -> impl Iterator<Item = &Arc<Volume>> {
        self.reading(&[Kind::Volume]).volumes.values()
    }

    /// The records of the volumes with this name, on one node or on all.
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
