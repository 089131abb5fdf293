//! Images that the swarm has in place of a registry: those that none has, and those whose login may expire.

pub(crate) mod exchange;
pub(crate) mod private;
