//! Metrics for Prometheus, on a port of their own. They are read when they are asked for.
//!
//! Names that begin with `engine_` or `swarm_` are those of dockerd, with its labels.

mod node;
mod releases;
mod routes;
mod server;
mod sheet;
mod swarm;
mod volumes;

pub use server::serve_metrics;
