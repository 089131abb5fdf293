//! The calls for the swarm as a whole: joining and leaving, nodes, users and tokens, grants and the audit log.

pub(crate) mod audit;
pub(crate) mod credentials;
pub(crate) mod grants;
pub(crate) mod membership;
pub(crate) mod nodes;
