//! Says how a service is doing, and what needs attention. `why`, `doctor`, the dashboard and the metrics all show this judgement.
//!
//! ```text
//! problem.rs   the kinds of problems, with their wording and their fix
//! detect.rs    finds them in a view
//! service.rs   a service's state as a word and a sentence
//! tasks.rs     counts its tasks, and groups those that do not run
//! ```

mod detect;
mod problem;
mod service;
mod tasks;

pub use detect::{abandoned_volumes, problems, volume_records};
pub use problem::{Problem, failure_summary};
pub use service::{ServiceHealth, ServiceState};
pub use tasks::{TaskGroup, lost_node, running_tasks, task_counts, troubled_tasks};
