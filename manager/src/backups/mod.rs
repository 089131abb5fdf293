//! The managers' part of backups: they hold the keys, and save the swarm's own state.
//!
//! A node gets the key of one repository, and signed requests for it, only while it has an order that names it.
//!
//! ```text
//! vault.rs     the interface to keys, signatures and targets
//! server.rs    answers nodes; client.rs: their side
//! swarm.rs     saves the swarm's state
//! ```

mod client;
mod server;
mod swarm;
mod vault;

pub use client::{OrderedRepository, locate};
pub(crate) use server::AccessServer;
pub(crate) use swarm::keep_saving;
pub use vault::Vault;
