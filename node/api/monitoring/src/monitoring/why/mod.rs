//! Explains the state of a task, service or stack: from the user's request to the container's last log line.
//! It reads the store, which also has records of removed tasks. Nodes are asked only for the first failure of a series.

mod explain;
mod first_failure;
mod history;
mod route;
mod service;
mod stack;
mod task;
mod volumes;

pub use explain::explain;
pub use first_failure::add_first_failure;
pub use route::{add_failing_routes, explain_url};
