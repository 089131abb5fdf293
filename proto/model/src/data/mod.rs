//! The data in volumes: which data it is, how new it is, which slot uses it, and what nodes are ordered to do
//! with it.

mod generation;
pub(crate) mod identity;
mod slot_volume;
mod volume_order;

pub use generation::{Generation, HeldCopy, Lineage};
pub use identity::{
    AdoptedTask, BoundVolume, DataId, NodeData, NodeVolume, SlotPath, TaskData, directory_volume,
};
pub use slot_volume::SlotVolume;
pub use volume_order::{
    BackupPlace, InboundVolumes, NeededImage, OrderReport, SnapshotCost, VolumeDuties, VolumeOrder,
    VolumeStep,
};
