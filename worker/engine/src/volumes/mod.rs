//! The node's volumes: directories that outlive containers.
//!
//! A volume's data is in `volumes/<name>/_data` in the node's data directory; its options and labels are in
//! the node's database. A directory that the database does not know is also a volume, so that data is never
//! deleted because the database lost an entry.
//!
//! ```text
//! store.rs       the volumes, on disk and in the database
//! mounting.rs    file systems mounted as a volume (options `type`, `device`, `o`)
//! identity.rs    the ids of their data (data_ids.rs), and the report for managers; disks.rs: which directories are on this host
//! followed.rs    a directory with data that has been renamed, or is reached by a link
//! lineage.rs     the generations of their data
//! watching.rs    the first write to a slot's anonymous volume or a path of the host
//! age.rs         whether a container has filled a volume itself
//! subpaths.rs    creates the part of a volume that stands for a relative path
//! writable_copy.rs  the copy of a project file to which tasks may write
//! swap.rs        restores into a directory of the host
//! locks.rs       one operation at a time on the same volume
//! gates.rs       no container starts on a volume that must stand still
//! replacing.rs   sets a volume aside, and puts other data in its place; origin.rs records that
//! operations.rs  `Volumes`: the operations on volumes, for containers and for users
//! ```
//!
//! A container's volumes are created before the keeper mounts them. A new one is filled from the image in the
//! container's mount namespace (`worker/keeper/src/runtime/fill.rs`). Managers learn the names of a node's
//! volumes from its description, so that tasks return to their data.
//!
//! A volume is deleted only on request. An anonymous one is also deleted with the container of its task, or
//! with one that was created with `--rm`. One that belongs to a slot stops being anonymous when it is written.

pub(crate) mod age;
pub(crate) mod data_ids;
mod disks;
pub(crate) mod files;
mod followed;
mod gates;
mod identity;
mod lineage;
mod locks;
mod mounting;
mod operations;
mod origin;
mod replacing;
pub(crate) mod sizes;
mod store;
pub(crate) mod stored_mount;
mod subpaths;
mod swap;
mod volume;
mod watching;
mod writable_copy;

pub(crate) use data_ids::VolumeReport;
pub use disks::disk_of;
pub(crate) use disks::inode_of;
pub(crate) use files::{rename_synced, write_synced};
pub(crate) use gates::{ClosedGates, Gates};
pub(crate) use identity::as_text;
pub(crate) use lineage::write_lineage;
pub use operations::Volumes;
pub(crate) use origin::was_installed;
pub use replacing::KEPT_FROM;
pub(crate) use replacing::Replacement;
pub(crate) use replacing::discard_staging;
pub(crate) use swap::Swap;
pub use volume::Volume;
pub(crate) use volume::VolumeUsers;
#[cfg(test)]
pub(crate) use volume::bind_options;
pub(crate) use volume::{ANONYMOUS, InitialContent, Owner, data_of, volume_name};
pub(crate) use writable_copy::{CopySource, WritableCopy};
