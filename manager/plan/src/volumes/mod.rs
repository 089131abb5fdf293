//! Keeps tasks with their data, and the data safe.
//!
//! The write that gives a slot's first task a node also binds the slot to its volumes there. The record then gets the id
//! that the node has drawn for the data, and follows that id. Tasks wait for it, whatever keeps them from it. Only the
//! operator ends this, by giving the data up or by asking for a failover or a restore.
//!
//! ```text
//! slot.rs              the volumes of a slot, and the records that bind it to them
//! home.rs              the node to which these lead, or why the slot must wait
//! directories.rs       which directories of a host move with their tasks
//! new_directories.rs   the directories that a task gets empty, because its slot has left their data
//! container_files.rs   whether a restart keeps the files outside the mounts
//! global.rs            the data of global services, whose records bind nothing
//! locator.rs           finds data by its id in what nodes report
//! records.rs           the planner that keeps the records up to date
//! split.rs             volumes of which the replicas of a project have several
//! writers.rs           the task that must end before another one may use a volume
//! groups/              backups, copies, moves, failover and restores
//! ```

mod container_files;
mod directories;
mod global;
pub mod groups;
mod home;
mod locator;
mod new_directories;
mod project_files;
mod records;
mod slot;
mod split;
mod writers;

pub use directories::{is_host_path, why_directory_stays};
pub(crate) use global::has_written_anonymous;
pub(crate) use home::home_of;
pub use project_files::copied_files;
pub(crate) use project_files::shows_undone_edit;
pub use records::VolumeRecords;
pub(crate) use slot::{Slot, may_have_data};
pub use slot::{fit_together, fits_elsewhere, task_data, user_of};
pub use split::split_volumes;
pub(crate) use writers::{stopping_writer, write_together};
