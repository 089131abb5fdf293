//! Translates the routers of Traefik 2 and 3 into routes that refuse every request that Traefik refused.
//!
//! `installation` finds Traefik's static configuration, and `sources` the labels and files that it reads. `router`
//! puts each router on the public entry points, with its `rule`, its `chain` of middlewares and its `backend`. `places`
//! makes the routes of a host from all routers that compete for it, and `plan` those of the swarm.

mod backend;
mod chain;
mod expression;
mod file;
mod guards;
mod headers;
mod installation;
mod json;
mod places;
mod plan;
mod report;
mod router;
mod rule;
mod schema;
mod services;
mod settings;
mod sources;
mod swarm_settings;
mod translation;

pub use file::is_traefik_file;
pub(super) use translation::{RoutedService, translate};
