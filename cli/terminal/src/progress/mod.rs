//! Waits until the swarm has done what a command asked for, and shows the progress.

mod advice;
mod assess;
mod baseline;
mod count;
mod data;
mod display;
mod ending;
mod goal;
mod patience;
mod phase;
mod removal;
mod retry;
mod revision;
mod root;
mod run;
mod skipped;
mod stability;
mod task_output;
mod tasks;
pub mod volume;
mod wait;

#[cfg(test)]
mod assess_test;

pub use display::ProgressDisplay;
pub use goal::{Goal, steps_id};
pub use removal::gone;
pub use retry::get as get_patiently;
pub use revision::check_not_replaced;
pub use root::root_rotated;
pub use run::run_ended;
pub use wait::{INTERRUPTED, POLL_PERIOD, converge};
