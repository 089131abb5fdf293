//! Delays repeated pulls that keep failing.

use std::time::Duration;

use parking_lot::Mutex;
use skep_model::Timestamp;
use skep_runtime::Backoff;
use skep_transfer::PullRequest;

/// Failures after which the next pull still starts at once: the tasks' restart delay is long enough for them.
const FREE_FAILURES: u32 = 2;
const WAIT_FIRST: Duration = Duration::from_secs(5);
const WAIT_LONGEST: Duration = Duration::from_secs(60);
/// Number of failed pulls that are remembered.
const REMEMBERED_MAX: usize = 1000;

/// Pulls that failed. Tasks that restart again and again would otherwise burden the registry.
#[derive(Debug, Default)]
pub(crate) struct FailedPulls(Mutex<Vec<FailedPull>>);

#[derive(Clone, Debug)]
struct FailedPull {
    request: PullRequest,
    failures: u32,
    at: Timestamp,
    reason: String,
}

impl FailedPulls {
    /// When the next pull may start, and why the last one failed. None if it may start now.
    pub(crate) fn next(&self, request: &PullRequest, now: Timestamp) -> Option<(Timestamp, String)> {
        let failed = self.0.lock().iter().find(|failed| failed.request == *request).cloned()?;
        let next = failed.at.plus(wait(failed.failures));
        (next > now).then_some((next, failed.reason))
    }

    pub(crate) fn note(&self, request: &PullRequest, reason: String, now: Timestamp) {
        let mut all = self.0.lock();
        let before = all.iter().position(|failed| failed.request == *request);
        let failures = before.map_or(0, |index| all.remove(index).failures) + 1;
        if all.len() == REMEMBERED_MAX {
            all.remove(0);
        }
        all.push(FailedPull { request: request.clone(), failures, at: now, reason });
    }

    pub(crate) fn forget(&self, request: &PullRequest) {
        self.0.lock().retain(|failed| failed.request != *request);
    }
}

/// How long a pull waits after this many failures.
fn wait(failures: u32) -> Duration {
    Backoff::new(WAIT_FIRST, WAIT_LONGEST).wait_after(failures.saturating_sub(FREE_FAILURES))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn waits_grow_to_a_minute() {
        let seconds: Vec<u64> = (1..9).map(|failures| wait(failures).as_secs()).collect();
        assert_eq!(seconds, [0, 0, 5, 10, 20, 40, 60, 60]);
        assert_eq!(wait(u32::MAX).as_secs(), 60);
    }

    #[test]
    fn a_pull_waits_after_its_own_failures_only() {
        let (failed, now) = (FailedPulls::default(), Timestamp::from_nanos(1_000_000_000));
        let request = |name: &str| PullRequest::new(name.parse().unwrap(), None);
        for _ in 0..3 {
            failed.note(&request("a"), "gone".into(), now);
        }
        assert_eq!(failed.next(&request("a"), now), Some((now.plus(WAIT_FIRST), "gone".into())));
        assert_eq!(failed.next(&request("a"), now.plus(WAIT_FIRST)), None);
        assert_eq!(failed.next(&request("b"), now), None);
        failed.forget(&request("a"));
        assert_eq!(failed.next(&request("a"), now), None);
    }
}
