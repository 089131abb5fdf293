//! Lookups and descriptions of the swarm's objects that several calls share.

pub(crate) mod protection;
pub(crate) mod routes;
pub(crate) mod services;
pub(crate) mod tasks;
pub(crate) mod warnings;
