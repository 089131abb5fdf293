//! The calls for services, with their jobs, routes and updates.

pub(crate) mod change;
pub(crate) mod jobs;
pub(crate) mod list;
pub(crate) mod logins;
pub(crate) mod pause;
pub(crate) mod rebalance;
pub(crate) mod routes;
