//! The node that the daemon runs: its place in a swarm, its one engine, and the program that replaces it on a restart.

pub mod engine;
pub mod local;
pub mod node;
pub(crate) mod records;
pub mod successor;
