//! An open request to a task.

use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;

use crate::routing::{Member, RouteCounters, Task};

/// While it exists, the task is not drained.
pub(super) struct InFlightRequest<'a> {
    pub(super) task: Arc<Task>,
    pub(super) port: u16,
    pub(super) version: u64,
    pub(super) token: u64,
    counters: &'a RouteCounters,
}

impl<'a> InFlightRequest<'a> {
    pub(super) fn new(member: &Member, counters: &'a RouteCounters) -> Self {
        member.task.open.fetch_add(1, Relaxed);
        counters.change(Some(member.version), |counts| counts.open += 1);
        Self {
            task: Arc::clone(&member.task),
            port: member.port,
            version: member.version,
            token: member.token,
            counters,
        }
    }

    /// Counts that the request goes to another task.
    pub(super) fn pass_on(self) {
        self.counters.change(Some(self.version), |counts| {
            counts.requests += 1;
            counts.passed_on += 1;
            counts.errors += 1;
        });
    }

    /// Counts how a response ended whose head was counted as a success.
    pub(super) fn count_outcome(&self, status: u16) {
        self.counters.change(Some(self.version), |counts| counts.add_outcome(status));
    }
}

impl Drop for InFlightRequest<'_> {
    fn drop(&mut self) {
        self.counters.change(Some(self.version), |counts| counts.open = counts.open.saturating_sub(1));
        self.task.open.fetch_sub(1, Relaxed);
    }
}
