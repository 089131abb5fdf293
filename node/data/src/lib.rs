//! Carries out the managers' orders about the data of volumes.
//!
//! It joins the engine's snapshots to the port between nodes and to the format of backups. What to do and when is decided in
//! `manager/plan/src/volumes/groups`.
//!
//! ```text
//! worker.rs      one function for each step of an order
//! sender.rs      sends volumes to another node; receiver.rs: the other side; pipe.rs: the stream between them
//! repository.rs  a repository as a worker sees it, through the leader
//! saving.rs      writes a backup, and reads one; dump.rs: from the output of a command
//! expiry.rs      which old backups go, and which are set aside
//! vault.rs       what a manager does with the keys
//! swarm.rs       the backup of the swarm's state and images
//! ```

mod dump;
mod expiry;
mod pipe;
mod receiver;
mod repository;
mod saving;
mod sender;
mod swarm;
mod vault;
mod worker;

pub use swarm::{SavedSwarm, read_swarm};
pub use vault::SwarmVault;
pub use worker::{DataWorker, Links};
