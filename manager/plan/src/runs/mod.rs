//! Starts the runs of scheduled jobs, and records how runs end.
//!
//! A run and the tick that it is for are written in one transaction (`JobHistory`), so a new leader neither repeats nor
//! drops one. Each tick that gets no run is recorded as skipped or missed.

mod clock;
mod planner;
mod result;

pub use planner::{Schedules, started};
pub use result::current_run;
pub(crate) use result::{ending, runs_only_once};
