//! Access tokens, invitations and users' keys (`access.rs`), and how a client shows one to a manager (`proof.rs`).
//!
//! Clients need only this, and none of the certificates of nodes (`node/identity`).

mod access;
mod proof;

pub use access::{Access, AccessError, AccessKind, MalformedAccess};
pub use proof::{Binding, Proof};
