//! What every call gets: its caller, and this node's place in the swarm.

pub mod api;
pub mod majority;
pub mod rate_limits;
pub mod uses;
