//! Health checks: a program that runs in the container again and again and says whether it works.
//!
//! ```text
//! plan.rs     what runs, and how often (no I/O)
//! state.rs    the health that follows from the results (no I/O)
//! watch.rs    runs the checks while the container runs
//! ```
//!
//! The check comes from the spec, and what the spec leaves out from the image. The plan is stored in the
//! container's record, and the keeper runs the program. A task's start ends with the first success, so only
//! then it counts as running. An unhealthy container is stopped, and its task fails with the end of the
//! check's output.

mod plan;
mod state;
mod watch;

pub use plan::HealthPlan;
pub use state::{Health, HealthResult, HealthStatus};
