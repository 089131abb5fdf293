//! The rules for changes to services. Each compares the state before a change with the state after it, and never asks which
//! client or command has made it. A rule reads other objects only if it has to, because the write depends on all that was read.

mod change;
mod conversions;
mod dependencies;
mod imports;
mod jobs;
mod left_data;
#[cfg(test)]
mod left_data_test;
mod replica_limit;
mod routes;
#[cfg(test)]
mod rules_test;
mod settings;
pub mod storage;
mod writers;

pub(crate) use change::{findings, runs_same_command};
pub(crate) use routes::heir;
pub use settings::{RiskySetting, risky_settings};
pub use writers::is_of_removed_stack;
