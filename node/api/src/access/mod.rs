//! Finds out who calls, lets through what the route allows that caller, and records it.
//!
//! ```text
//! rule.rs      what a route says about itself
//! peer.rs      who is at the other end of a connection; session.rs: on the managers' port
//! gate.rs      stands before every handler
//! record.rs    audit entries for what is no write, and their limits
//! images.rs    finds out whether a stack may use or build an image
//! ```
//!
//! What a write may contain and what a caller sees is decided in `manager/src/access`.

mod gate;
mod images;
mod peer;
pub(crate) mod record;
mod rule;
mod session;

pub(crate) use gate::gate;
pub(crate) use images::{confine_build, prove_images};
pub(crate) use peer::Peer;
pub(crate) use rule::{Audit, Rule, Scope};
pub(crate) use session::Session;
