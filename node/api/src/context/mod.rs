//! What every call gets: its caller, and this node's place in the swarm.

pub(crate) mod api;
pub(crate) mod majority;
pub(crate) mod rate_limits;
pub(crate) mod uses;
