//! A node's engine, its place in a swarm, and what runs while it has one. Each directory uses only those below it:
//!
//! ```text
//! membership/     starts, joins and leaves swarms; follows changes of role and certificate
//! state/          the node: its place in a swarm, and its one engine
//! member/         what runs while the node is in a swarm, and its record on disk
//! images/         images that the swarm has in place of a registry
//! proxy/, acme/   the proxy for routes, and its certificates
//! keys/           a member's secrets on disk, and autolock
//! config/         options and directories
//! ```

mod acme;
pub mod config;
pub mod error;
pub mod images;
mod keys;
pub mod member;
pub mod membership;
mod proxy;
pub mod state;
