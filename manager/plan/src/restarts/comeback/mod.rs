//! Brings an application back by itself when the cause of its outage is gone.
//!
//! ```text
//! dependencies.rs   a restart waits for dependencies that are starting, and a failure during their outage costs no attempt
//! unhealthy.rs      the planner that tries a proven release again when its task stays unhealthy
//! standby.rs        a task on a silent node keeps its traffic until another can take its place
//! ```

mod dependencies;
mod standby;
mod unhealthy;

pub(crate) use dependencies::{DependencyWait, was_dependency_down};
pub use standby::{is_on_standby, is_only_silent};
pub(crate) use unhealthy::UnhealthyTasks;
