//! The container runtime and the keeper: one small process per node that is the parent of every container.
//!
//! `config` describes a container; `runtime` creates it with direct kernel calls; `keeper` is the process
//! that owns containers, their logs and their records; the daemon talks to it through `protocol` and
//! `client`; `log` reads and writes the log files. The crate is single-threaded by design, without async
//! runtime or TLS.

#![expect(clippy::disallowed_methods, reason = "never simulated")]

mod cgroup;
pub mod client;
pub mod config;
mod error;
mod first_process;
pub mod keeper;
pub mod log;
pub mod oci;
mod open_files;
pub mod protocol;
pub mod runtime;
mod time;

pub use error::{Error, Failure, FailureKind, Result};
pub use first_process::first_process_main;
pub use open_files::{raise_open_files, restore_open_files};
pub use runtime::FIRST_PROCESS_ARGUMENT;
pub use time::since_boot;
