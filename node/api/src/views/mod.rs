//! Lookups and descriptions of the swarm's objects that several calls share.

pub(crate) mod protection;
pub(crate) mod warnings;
