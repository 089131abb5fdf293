//! Says how a service is doing, and what needs attention. `why`, `doctor`, the dashboard and the metrics all show this judgement.
//!
//! ```text
//! shortfall.rs the symptom: too few ready tasks
//! problem.rs   the kinds of problems, with their wording and their fix
//! detect.rs    finds them in a view
//! findings.rs  joins the symptom and its cause
//! service.rs   a service's state as a word and a sentence
//! tasks.rs     counts its tasks, and groups those that do not run
//! ```

mod detect;
mod findings;
mod problem;
mod service;
mod shortfall;
mod tasks;

pub use detect::{abandoned_volumes, problems, volume_records};
pub(crate) use findings::SHORTFALL_TOPICS;
pub use findings::findings;
pub use problem::{Problem, failure_summary};
pub use service::{ServiceHealth, ServiceState};
pub use shortfall::Shortfall;
pub use tasks::{TaskGroup, lost_node, running_tasks, task_counts, troubled_tasks};
