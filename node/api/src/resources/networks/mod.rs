//! The calls for the networks of this node and of the swarm.

pub(crate) mod calls;
pub(crate) mod members;
