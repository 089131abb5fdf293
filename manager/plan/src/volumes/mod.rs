//! Keeps tasks with their data, and the data safe.
//!
//! The write that gives a slot's first task a node also binds the slot to its volumes there. The record then gets the id
//! that the node has drawn for the data, and follows that id. Tasks wait for it, whatever keeps them from it. Only the
//! operator ends this: by removing the volume, or by giving up its node while there is no copy or backup.
//!
//! ```text
//! slot.rs              the volumes of a slot, and the records that bind it to them
//! home.rs              the node to which these lead, or why the slot must wait
//! host_paths.rs        the paths outside a project, which hold a slot only for a while
//! new_directories.rs   the directories that a task gets empty, because its slot has left their data
//! global.rs            the data of global services, whose records bind nothing
//! locator.rs           finds data by its id in what nodes report
//! records.rs           the planner that keeps the records up to date
//! writers.rs           the task that must end before another one may use a volume
//! groups/              backups, copies, moves, failover and restores
//! ```

mod global;
pub mod groups;
mod home;
mod host_paths;
mod locator;
mod new_directories;
mod project_files;
mod records;
mod slot;
mod writers;

pub(crate) use global::has_written_anonymous;
pub use home::is_kept;
pub(crate) use home::{home_of, still_holds_data};
pub(crate) use host_paths::HoldingPath;
pub use host_paths::is_host_path;
pub use project_files::copied_files;
pub(crate) use project_files::shows_undone_edit;
pub use records::VolumeRecords;
pub(crate) use slot::Slot;
pub use slot::{fit_together, fits_elsewhere, task_data, user_of};
pub(crate) use writers::{stopping_writer, write_together};
