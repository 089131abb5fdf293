//! What the commands share: their output, their questions, the values of their flags, and waiting for the swarm.
//!
//! ```text
//! progress/     waits until the swarm has done what was asked
//! output/       tables, JSON, templates
//! exit_code.rs  the exit code for each failure
//! ```

#![expect(clippy::disallowed_methods, reason = "never simulated")]

pub mod addresses;
pub mod confirm;
mod each;
pub mod exit_code;
pub mod exposed;
pub mod flag_fields;
pub mod flag_values;
pub mod moment_flag;
mod needs_daemon;
pub mod output;
pub mod progress;
pub mod registry_login;
pub mod saved;
pub mod secret_input;
pub mod stack_services;
pub mod swarm_warnings;
pub mod tasks;

pub use each::{each, last_failure};
pub use needs_daemon::needs_daemon;

/// A command that is running. An `async fn` is compiled in the crate that awaits it; one that is boxed stays in its own.
pub type Running<'a> = futures::future::LocalBoxFuture<'a, Result<(), skep_client::Failure>>;
