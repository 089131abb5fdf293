//! The CPU of a simulated node. Usually work takes no time. On a starved CPU each step of a task takes a while,
//! and the tasks wait in line, so that more work means longer delays.

use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

use crate::env::steady;

/// The CPU of one node.
#[derive(Debug, Default)]
pub struct Cpu {
    /// While it is starved: the time that a step takes, and when all steps in line are done.
    starved: Mutex<Option<(Duration, Instant)>>,
}

impl Cpu {
    /// Lets each step of a task take this long from now on. Zero ends the starvation.
    pub fn starve(&self, step: Duration) {
        *self.starved.lock() = (!step.is_zero()).then(|| (step, steady()));
    }

    /// Takes a place in line. Returns when the step may run; none means at once.
    pub(super) fn turn(&self) -> Option<Instant> {
        let mut starved = self.starved.lock();
        let (step, free) = starved.as_mut()?;
        *free = steady().max(*free) + *step;
        Some(*free)
    }
}
