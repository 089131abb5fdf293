//! When to repeat a check: at intervals, and soon after a sign that it is needed.

use std::time::{Duration, Instant};

/// The interval without any sign.
const PERIOD: Duration = Duration::from_secs(20);
/// After a check, the next one waits this many times as long as it took. So a program that changes the network all the
/// time costs us at most a fifth of a CPU.
const REST: u32 = 4;
/// But a check that only waited for a slow program must not delay the next one for long.
const REST_MAX: Duration = Duration::from_millis(500);

/// The time of the next check.
#[derive(Debug)]
pub(crate) struct AuditSchedule {
    delay: Duration,
    due: Instant,
    not_before: Instant,
}

impl AuditSchedule {
    /// `delay` lies between a sign and the check, so that related changes are seen together.
    pub(crate) fn new(delay: Duration) -> Self {
        let now = Instant::now();
        Self { delay, due: now + PERIOD, not_before: now }
    }

    pub(crate) fn due(&self) -> Instant {
        self.due
    }

    pub(crate) fn is_due(&self) -> bool {
        Instant::now() >= self.due
    }

    /// There is a sign that a check is needed.
    pub(crate) fn soon(&mut self) {
        self.again_in(self.delay);
    }

    /// Puts the next check off for longer than any test runs.
    #[cfg(test)]
    pub(crate) fn suspend(&mut self) {
        self.due = Instant::now() + Duration::from_secs(3600);
    }

    /// Brings the next check forward.
    pub(crate) fn again_in(&mut self, delay: Duration) {
        self.due = self.due.min((Instant::now() + delay).max(self.not_before));
    }

    /// The check that began then has ended.
    pub(crate) fn done(&mut self, began: Instant) {
        let now = Instant::now();
        (self.due, self.not_before) = (now + PERIOD, now + (REST * (now - began)).min(REST_MAX));
    }
}
