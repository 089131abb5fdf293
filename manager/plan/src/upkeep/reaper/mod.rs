//! The task reaper: deletes objects that are no longer needed.

mod planner;
mod records;
mod tasks;

pub use planner::Reaper;
