//! Keeps tasks with their data, and the data safe.
//!
//! A volume exists on one node, and a task that starts elsewhere finds an empty one. So the swarm records for each slot
//! where its volumes are, and its tasks wait for that node, whatever keeps it from taking them. Only the operator ends
//! this: by moving the data, by removing the node or the volume, by draining the node while it is down, or by a constraint
//! that leads to another copy. The record then says what was left behind.
//!
//! ```text
//! home.rs      the node to which a slot must return
//! records.rs   the planner that writes and deletes the records
//! writers.rs   the task that must end before another one may use a volume
//! groups/      backups, copies, moves, failover and restores
//! ```

pub mod groups;
mod home;
mod records;
mod writers;

pub(crate) use home::{Home, binds, has, holds_data, home_of};
pub use records::VolumeRecords;
pub(crate) use records::first_records;
pub(crate) use writers::stopping_writer;
