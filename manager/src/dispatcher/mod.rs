//! The dispatcher: manages the sessions of agents, sends each node its assignments, stores the reported task
//! states, and detects dead nodes. It exists only while this manager leads.
//!
//! ```text
//! admission.rs     agents take turns to open a session
//! session.rs       the open sessions
//! affected.rs     which sessions a commit concerns
//! announce.rs      wakes them
//! assignments.rs   what a node should run: the whole at first, then the differences
//! endpoints/       what a node's network must know
//! ports.rs         where a new task has to listen
//! status.rs        task states that agents report
//! clock.rs         nodes with a wrong clock
//! liveness/        nodes without heartbeats
//! host_notes.rs    new routes of nodes, and nodes that others cannot reach
//! identities.rs    cloned hosts
//! attachments/     standalone containers on swarm networks
//! diagnosis.rs     measurements for `skep doctor`
//! images.rs        images that no registry has
//! ```
//!
//! A running task is told to stop only when all other nodes have applied an endpoint table without it, or
//! after two seconds. Until then they may still send it new connections. That includes the nodes which have not found
//! a new leader yet. A task with routes also waits until no proxy has an open request to it, or its grace period is
//! over. If new requests wait for its successor, it gets only a second.

mod admission;
mod affected;
#[cfg(test)]
mod affected_test;
mod announce;
mod api;
mod arrival;
mod assignments;
pub mod attachments;
mod clock;
mod diagnosis;
mod disk_faults;
#[cfg(test)]
mod dispatcher_test;
mod endpoints;
mod error;
mod host_notes;
#[cfg(test)]
mod host_notes_test;
mod identities;
mod images;
mod liveness;
mod needed;
#[cfg(test)]
mod pace_test;
mod ports;
mod session;
mod status;
mod volume_orders;

pub use api::Dispatcher;
pub use arrival::Arrival;
pub use error::DispatchError;
pub(crate) use host_notes::bounded;
pub(crate) use identities::is_clone;
pub(crate) use needed::images as needed_images;
pub use needed::{Needed, needed};
