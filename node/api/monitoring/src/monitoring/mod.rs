//! Shows how the swarm is doing: explanations for `skep why`, the overview for the dashboard and `skep top`, and metrics.

pub mod local_targets;
pub mod metrics;
pub mod overview;
pub mod stale_copies;
pub mod why;
