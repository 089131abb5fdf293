//! Shows how the swarm is doing: explanations for `skep why`, the overview for the dashboard and `skep top`, and metrics.

pub(crate) mod metrics;
pub(crate) mod overview;
pub(crate) mod stale_copies;
pub(crate) mod why;
