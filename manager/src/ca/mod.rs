//! The swarm's certificate authority: creates the root certificate at `swarm init`, admits nodes with a valid
//! join token, and renews their certificates. Every manager can do this.
//!
//! How a node joins (`client.rs` on the node, `authority.rs` on the manager):
//!
//! 1. The node gets the root certificate from the manager and compares it with the digest in its join token.
//! 2. Over TLS with that root, it gets the managers' advertised addresses and connects to each (`reach.rs`).
//! 3. It sends the token and a certificate request. A future manager must be reachable at its own address.
//! 4. One transaction creates the node with the role that the token grants. The node gets its certificate.
//! 5. The leader adds a new manager to Raft (`members.rs`).
//!
//! A node never changes its key, and the swarm knows it by that key. So a repeated join gives the same node,
//! and a node whose certificate has expired can still get a new one.

mod authority;
pub(crate) mod authorize;
mod bootstrap;
pub mod client;
mod error;
mod joiner;
mod reach;
mod renewal;
mod version;

pub use authority::Ca;
pub use bootstrap::{FirstNode, NewSwarm, new_swarm};
pub use error::CaError;
pub use joiner::Joiner;
pub use renewal::Renewal;
