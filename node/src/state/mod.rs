//! The node that the daemon runs: its place in a swarm, its one engine, and the program that replaces it on a restart.

pub(crate) mod engine;
pub(crate) mod local;
pub(crate) mod node;
pub(crate) mod records;
pub(crate) mod successor;
