//! Decides where things go: tasks to nodes, and addresses and ports to services.
//!
//! ```text
//! allocator/           subnets, addresses, ports
//! scheduler/           which node gets a task, or why none does
//! node_matcher.rs      constraints and platforms
//! project_home.rs      the node on which a project runs
//! forecast.rs          tasks of a planned change that would fit nowhere
//! ```

pub(crate) mod allocator;
pub(crate) mod forecast;
pub(crate) mod node_matcher;
pub(crate) mod project_home;
pub(crate) mod scheduler;
