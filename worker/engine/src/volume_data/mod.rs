//! The data in volumes: points in time, replicas on other nodes, and restores.
//!
//! A *group* is the volumes that are copied together, and its *key* names their mirror and their replica. Both are in
//! the directory of the volumes, as `.mirrors/<key>` and `.replicas/<key>`, so that reflinks and renames reach them.
//!
//! ```text
//! data.rs       `VolumeData`: its directories, locks and threads
//! point.rs      a point in time of running containers; writers.rs is what it needs of them
//! stopped.rs    volumes that need none, because no container runs
//! transfer.rs   sends a group, and receives it; copy_note.rs: what goes with the files
//! held_copies.rs  reports the replicas, and decides when one may go
//! commands.rs   what runs before a point in time, or in its place
//! promotion.rs  turns a replica into volumes
//! migration.rs  reads what earlier releases have left of that
//! slots.rs      the data that a task starts on
//! staging.rs    restores into a volume, and sets one aside
//! ```

mod commands;
mod copy_note;
mod data;
mod held_copies;
mod migration;
mod point;
mod promotion;
mod slots;
mod staging;
mod stopped;
mod transfer;
mod writers;

#[cfg(test)]
mod data_test;
#[cfg(test)]
mod generations_test;
#[cfg(test)]
mod identity_test;

pub use commands::BackupCommand;
pub use copy_note::Lineages;
pub use data::VolumeData;
pub use point::{Point, PointOptions};
pub use skep_snapshot::{Progress, Sent};
pub(crate) use slots::{CopySources, ReusedVolumes, check_anonymous_volumes};
pub use staging::Staging;
pub use stopped::StoppedVolumes;
pub use transfer::{SendRequest, Source};
