//! Brings tasks back after a failure.
//!
//! ```text
//! supervisor.rs        restart policies: delay, attempts, window
//! comeback/            after an outage: dependencies, tasks that stay unhealthy, tasks on silent nodes
//! readoption.rs        tasks that a returning node keeps
//! ```

pub(crate) mod comeback;
pub(crate) mod readoption;
pub(crate) mod supervisor;
