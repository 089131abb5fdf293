//! The node's lease, as the daemon knows it. The keeper enforces it.

use std::time::{Duration, Instant};

use parking_lot::{Mutex, MutexGuard};

/// The end of the lease, on the keeper's clock.
#[derive(Debug)]
pub(crate) struct Lease(Mutex<Clocks>);

#[derive(Debug)]
struct Clocks {
    until: Option<Duration>,
    /// Both clocks at the last renewal. `Instant` stands still while the host is suspended, so a present reading would
    /// make a lease that was asked for before that look new.
    since_boot: Duration,
    instant: Instant,
}

impl Lease {
    pub(crate) fn new() -> Self {
        Self(Mutex::new(Clocks::now(None)))
    }

    pub(crate) fn until(&self) -> Option<Duration> {
        self.clocks().until
    }

    pub(crate) fn extend(&self, asked_at: Instant, length: Duration) -> Duration {
        let mut clocks = self.clocks();
        let (after, before) =
            (asked_at.duration_since(clocks.instant), clocks.instant.duration_since(asked_at));
        let until = (clocks.since_boot + after).saturating_add(length).saturating_sub(before);
        *clocks = Clocks::now(clocks.until.max(Some(until)));
        until
    }

    fn clocks(&self) -> MutexGuard<'_, Clocks> {
        self.0.lock()
    }
}

impl Clocks {
    fn now(until: Option<Duration>) -> Self {
        Self { until, since_boot: skep_keeper::since_boot(), instant: Instant::now() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lease_counts_from_its_request_and_is_not_shortened() {
        let (earlier, minute) = (Instant::now(), Duration::from_secs(60));
        let lease = Lease::new();
        let until = lease.extend(earlier + minute, minute);
        assert!(until > minute && until <= skep_keeper::since_boot() + 2 * minute);
        assert!(lease.extend(earlier, minute) < until);
        assert_eq!(lease.until(), Some(until));
    }
}
