//! The requests by which a route is judged: those of the last minute, but at least the last 20.

use std::collections::VecDeque;
use std::time::Duration;

use skep_model::Traffic;

const RECENT: Duration = Duration::from_secs(60);
const REQUESTS_MIN: u64 = 20;
/// Requests within this time are forgotten together.
const STEP: Duration = Duration::from_secs(5);

/// Each step has the uptime at which it began. The newest is last.
#[derive(Debug, Default)]
pub(super) struct LastRequests(VecDeque<(Duration, Traffic)>);

impl LastRequests {
    pub(super) fn add(&mut self, traffic: &Traffic, now: Duration) {
        if *traffic == Traffic::default() {
            return;
        }
        if self.0.back().is_none_or(|(began, _)| now.saturating_sub(*began) >= STEP) {
            let unneeded = self.0.len() - self.needed(now).count();
            self.0.drain(..unneeded);
            self.0.push_back((now, Traffic::default()));
        }
        if let Some((_, step)) = self.0.back_mut() {
            step.add(traffic);
        }
    }

    /// Failures before the last minute count only while the newest requests fail too. Otherwise a quiet route would be reported for
    /// hours after its outage.
    pub(super) fn sum(&self, now: Duration) -> Traffic {
        let has_failures = |step: &Traffic| step.errors > 0 || step.abandoned > 0;
        let still_fails = self.0.back().is_some_and(|(_, step)| has_failures(step));
        let mut sum = Traffic::default();
        for (began, step) in self.needed(now) {
            if still_fails || now.saturating_sub(*began) < RECENT || !has_failures(step) {
                sum.add(step);
            }
        }
        sum
    }

    /// The newest first.
    fn needed(&self, now: Duration) -> impl Iterator<Item = &(Duration, Traffic)> {
        let mut newer = 0_u64;
        self.0.iter().rev().take_while(move |(began, step)| {
            let is_needed = newer < REQUESTS_MIN || now.saturating_sub(*began) < RECENT;
            // Each step counts, so that their number has a limit.
            newer = newer.saturating_add(step.requests.max(1));
            is_needed
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_quiet_route_is_judged_by_its_last_twenty_requests_until_one_succeeds_again() {
        let mut last = LastRequests::default();
        let mut visit = |minute: u64, errors| {
            let now = Duration::from_secs(60 * minute);
            last.add(&Traffic { requests: 1, errors, ..Traffic::default() }, now);
            let sum = last.sum(now);
            (sum.errors, sum.requests)
        };
        assert_eq!((0..50).map(|minute| visit(minute, 0)).max(), Some((0, 20)));
        assert_eq!((50..65).map(|minute| visit(minute, 1)).max(), Some((15, 20)));
        assert_eq!(visit(65, 0), (0, 5));
        assert!(last.0.len() <= 21);
    }
}
