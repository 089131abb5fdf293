//! Starts the runs of scheduled jobs, and records how runs end.
//!
//! A run and the tick that it is for are written in one transaction (`JobHistory`), so a new leader neither repeats nor
//! drops one. Each tick that gets no run is recorded as skipped or missed.

mod clock;
mod planner;
mod result;

pub(crate) use planner::was_suspended;
pub use planner::{Schedules, started};
pub use result::{cancelled_tasks, current_run, unfinished_tasks};
pub(crate) use result::{is_job_under_way, result_of_run, runs_only_once};
