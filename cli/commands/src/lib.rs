//! The commands of `skep`. `cli/src` is the program around them, and `cli/client` makes their calls.
//!
//! This crate needs none of the daemon's crates, so it is compiled beside them. With the feature `daemon` it also has the commands
//! that run the daemon's code, which the program passes in as a `DaemonCode`.
//!
//! ```text
//! cli.rs        global flags; commands/<noun>/<verb>.rs: one file for each command
//! progress/     waits until the swarm has done what was asked
//! output/       tables, JSON, templates
//! exit_code.rs  the exit code for each failure
//! help/         groups and examples for --help; hints/: adds flags and similar names to errors
//! surface/      checks that what programs rely on stays as it is
//! ```

#![expect(clippy::disallowed_methods, reason = "never simulated")]
#![cfg_attr(
    not(feature = "daemon"),
    expect(dead_code, reason = "some shared code serves only the commands that need the daemon")
)]

mod cli;
mod commands;
#[cfg(feature = "daemon")]
mod daemon_code;
mod exit_code;
mod help;
mod hints;
mod missing;
mod output;
mod progress;
mod project_flags;
mod scope;
#[cfg(test)]
#[cfg(feature = "daemon")]
mod surface;

pub use cli::run;
#[cfg(feature = "daemon")]
pub use commands::{DaemonSettings, TlsPaths};
#[cfg(feature = "daemon")]
pub use daemon_code::{DaemonCode, SavedSwarm};
pub use output::warning;
