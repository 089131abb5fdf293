//! Periodic work of every node: keeps images within their disk budget, and records what the node uses.

pub(crate) mod image_budget;
pub(crate) mod usage;
