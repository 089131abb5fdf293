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
pub(crate) mod volume;
mod wait;

#[cfg(test)]
mod assess_test;

pub(crate) use display::ProgressDisplay;
pub(crate) use goal::{Goal, steps_id};
pub(crate) use removal::gone;
pub(crate) use retry::get as get_patiently;
pub(crate) use revision::check_not_replaced;
pub(crate) use root::root_rotated;
pub(crate) use run::run_ended;
pub(crate) use wait::{INTERRUPTED, POLL_PERIOD, converge};
