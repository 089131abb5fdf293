//! Decides what a user's request changes, and what harm that would do. Every client gets here, and nothing here does I/O.
//!
//! Begin with `decide.rs`. An intent only computes its changes. The rules then compare the state before them with the state
//! after them, so they hold however a change was asked for.
//!
//! ```text
//! decide.rs     an intent, and the one function that decides it
//! observed.rs   an intent with what nodes have seen on their disks
//! finding.rs    a harm that a change would do, and the consent that overrides it
//! rules/        what is harmful: second writers, data that is left behind, opened routes, broken dependencies
//! services/     the intents for single services
//! stacks/       deployments, rollbacks and removals of stacks
//! project/      what a deployment of `skep up` decides besides: conventions, the places of paths, moved tags
//! nodes/        updates, drains, reboots and removals of nodes
//! contents/     the versions of secrets and configs
//! networks.rs   which networks are in use, and how they are removed
//! caller.rs     who asks; error.rs: why a request fails
//! ```

mod caller;
pub mod contents;
mod decide;
mod error;
mod finding;
#[cfg(test)]
mod fixture;
pub mod networks;
pub mod nodes;
mod observed;
pub mod project;
pub mod rules;
pub mod services;
pub mod stacks;

pub use caller::Caller;
pub use decide::{Context, Decision, Intent, decide};
pub use error::ControlError;
pub use finding::{CONSENT_LABEL, Finding, FindingCode};
pub use observed::{ChangedOriginal, FollowedDirectory, Observed};
