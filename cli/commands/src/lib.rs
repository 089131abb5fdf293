//! The command line of `skep`. `cli/src` is the program around it, and `cli/client` makes its calls.
//!
//! Most commands are in the crates `cluster` and `workloads` below this one. None of them needs the daemon's crates, so they are
//! compiled beside those.
//!
//! ```text
//! cli.rs     global flags; commands/command.rs: the list of all commands
//! help/      groups and examples for --help; hints/: adds flags and similar names to errors
//! surface/   checks that what programs rely on stays as it is
//! ```

#![expect(clippy::disallowed_methods, reason = "never simulated")]

mod cli;
mod commands;
mod help;
mod hints;
mod missing;
mod project_flags;
mod scope;
#[cfg(test)]
#[cfg(feature = "daemon")]
mod surface;

pub use cli::run;
#[cfg(feature = "daemon")]
pub use skep_cluster_commands::{DaemonCode, DaemonSettings, SavedSwarm, TlsPaths};
pub use skep_terminal::output::warning;
