//! Detects which nodes are down by their missing heartbeats.
//!
//! `judge.rs` decides, as a pure function. `watch.rs` gives it the evidence and writes its verdicts.

mod judge;
#[cfg(test)]
mod judge_test;
mod leases;
mod watch;

pub(super) use judge::{Heard, heartbeat_period};
pub(super) use watch::{SILENT, watch};
