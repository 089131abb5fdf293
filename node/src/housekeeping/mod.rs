//! Periodic work of every node: keeps images and logs within their disk budgets, looks after a full disk, and records what
//! the node uses.

pub(crate) mod disk;
pub(crate) mod image_budget;
pub(crate) mod kept_logs;
pub(crate) mod old_releases;
pub(crate) mod uptime;
pub(crate) mod usage;
