//! Periodic work of every node: keeps images within their disk budget, looks after a full disk, and records what the node
//! uses.

pub(crate) mod disk;
pub(crate) mod image_budget;
pub(crate) mod usage;
