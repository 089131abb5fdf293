//! Lookups and descriptions of the swarm's objects that several calls share.

pub mod protection;
pub mod routes;
pub mod services;
pub mod tasks;
pub mod warnings;
