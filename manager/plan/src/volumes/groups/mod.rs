//! Plans what happens to the data of volumes.
//!
//! Volumes that are mounted together form a group, which has one order at a time; only copies go on during a backup.
//! A node carries out the order and reports; the planner then gives the next one. Operations are chains of orders:
//!
//! ```text
//! move       Presend, Stop, Send, Promote
//! failover            Stop,       Promote
//! restore    Download, Stop,      Install
//! ```
//!
//! The data that counts changes in one write, after the last step. Until then the old data is untouched, so an operation
//! can be given up at any step. Afterwards the old node gets an order to set its data aside, whenever it is there.
//!
//! ```text
//! planner.rs       creates groups, and looks at each
//! members.rs       which volumes, services and tasks belong to a group; regroup.rs: when that changes
//! destination.rs   which nodes can take it; needed_paths.rs: what they must have
//! routine.rs       scheduled copies and backups; cost.rs: their freezes and their room; last_copy.rs: at a shutdown
//! holders.rs       compares the generations of volumes and copies; old_disk.rs: when a node returns
//! begin.rs         starts operations; automatic.rs: those that nobody has to ask for
//! operation.rs     takes them from step to step; completion.rs: the last write; leftovers.rs: what remains on other nodes
//! damage.rs        what a failed restore says about the backups
//! holds.rs         keeps tasks off data that is being moved or replaced
//! duties.rs        what each node is told
//! health.rs        what users are told; unsaved.rs: data that backups miss
//! ```

mod automatic;
mod begin;
mod completion;
mod cost;
mod damage;
mod destination;
mod duties;
mod group_plan;
mod health;
mod holders;
mod holds;
mod last_copy;
mod leftovers;
mod members;
mod needed_paths;
mod old_disk;
mod operation;
mod planner;
mod regroup;
mod routine;
mod unsaved;

pub use automatic::would_fail_over;
pub use begin::{Request, requested, restored_along};
pub(crate) use destination::why_no_node_takes;
pub use duties::duties;
pub use health::{Protection, describe_operation, protection};
pub(crate) use holders::newer_copy;
pub use holders::{reported_copies, usable_copies};
pub(crate) use holds::{Holds, stays_for_move};
pub(crate) use last_copy::awaits_last_copy;
pub use members::is_single_file;
pub use old_disk::without_tasks_on_old_disk;
pub use planner::{VolumeGroups, is_recoverable};
pub use unsaved::unsaved_data;
