//! The managers' part of backups: they hold the keys, and save the swarm's own state.
//!
//! A node gets the key of one repository, and signed requests for it, only while it has an order that names it.
//!
//! ```text
//! vault.rs     the interface to keys, signatures and targets
//! client.rs    how a node asks for them
//! swarm.rs     saves the swarm's state
//! verify.rs    verifies targets on their schedule
//! ```

mod client;
mod swarm;
mod vault;
mod verify;

pub use client::{OrderedRepository, locate};
pub(crate) use swarm::keep_saving;
pub use vault::{Vault, Verification, VerifiedRepository};
pub(crate) use verify::keep_verifying;
