//! Detects which nodes are down by their missing heartbeats.
//!
//! `judge.rs` decides, as a pure function. `watch.rs` gives it the evidence and writes its verdicts.
//! `restart.rs` gives more time to a daemon that has announced its restart.

mod judge;
#[cfg(test)]
mod judge_test;
mod leases;
mod restart;
#[cfg(test)]
mod restart_test;
mod watch;

pub(super) use judge::{SessionActivity, heartbeat_period};
pub(super) use watch::watch;
