//! The commands for the swarm, its hosts, its users and its data, one file for each: `<noun>/<verb>.rs`.
//!
//! With the feature `daemon`, it also has those that run the daemon's code, which the program passes in as a `DaemonCode`.

#![expect(clippy::disallowed_methods, reason = "never simulated")]

pub mod backup;
#[cfg(feature = "daemon")]
pub mod daemon;
#[cfg(feature = "daemon")]
mod daemon_code;
pub mod doctor;
pub mod host_check;
mod hosts;
pub mod node;
pub mod swarm;
pub mod system;
pub mod team;
pub mod volume;

#[cfg(feature = "daemon")]
pub use daemon::{DaemonSettings, TlsPaths};
#[cfg(feature = "daemon")]
pub use daemon_code::{DaemonCode, SavedSwarm};
