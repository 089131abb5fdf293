//! Decides how often and how long to retry requests to a registry.

use std::time::{Duration, Instant};

use rand::rngs::SmallRng;
use rand::{Rng, SeedableRng};
use skep_backoff::Backoff;

use super::failed::{FailedAttempt, Retry};

/// How often to try when the registry refuses a request temporarily.
const TRIES: u32 = 5;
/// The first wait between two attempts. Each further wait is twice as long.
const FIRST_WAIT: Duration = Duration::from_millis(100);
const LONGEST_WAIT: Duration = Duration::from_secs(5);
/// If a registry asks for a longer wait than this, the request fails at once, so that the user can decide
/// what to do.
const LONGEST_RETRY_AFTER: Duration = Duration::from_secs(60);
/// How long to retry while a registry that has never answered is unreachable. Its name may be wrong.
const SHORT_ABSENCE: Duration = Duration::from_secs(2);
/// How long a known registry may be unreachable, e.g. during a restart.
pub(crate) const LONGEST_ABSENCE: Duration = Duration::from_secs(90);

/// Decides after each failure whether to retry, and when.
#[derive(Debug)]
pub(crate) struct RetryPolicy {
    tries: u32,
    limit: u32,
    failing_since: Option<Instant>,
    absence: Duration,
    backoff: Backoff,
}

impl RetryPolicy {
    /// For a registry that may be unreachable for `absence`. Pass zero for one that has never answered, since
    /// its name may be wrong.
    pub(crate) fn new(absence: Duration) -> Self {
        Self {
            tries: 0,
            limit: TRIES,
            failing_since: None,
            absence,
            backoff: Backoff::new(FIRST_WAIT, LONGEST_WAIT),
        }
    }

    /// For a mirror. It gives up soon, because other sources have the same content.
    pub(crate) fn short() -> Self {
        Self { limit: 2, ..Self::new(Duration::ZERO) }
    }

    /// How long to wait before the next attempt. None if there should be no more.
    pub(crate) fn wait(&mut self, failed: &FailedAttempt) -> Option<Duration> {
        let since = *self.failing_since.get_or_insert_with(Instant::now);
        self.tries += 1;
        let goes_on = match failed.retry {
            Retry::Never => false,
            Retry::Some => self.tries < self.limit,
            // If nothing answers, each attempt may take long, so the time counts as well as the number.
            Retry::Long => {
                let quick = self.tries < self.limit && since.elapsed() < SHORT_ABSENCE;
                quick || since.elapsed() < self.absence
            }
        };
        if !goes_on || failed.retry_after.is_some_and(|wait| wait > LONGEST_RETRY_AFTER) {
            return None;
        }
        let wait = self.backoff.next_random_wait(SmallRng::from_os_rng().random());
        Some(wait.max(failed.retry_after.unwrap_or_default()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Error;

    fn failed(retry: Retry, retry_after: Option<u64>) -> FailedAttempt {
        let error = Error::Name { what: "tag", value: String::new() };
        FailedAttempt { error, retry, retry_after: retry_after.map(Duration::from_secs) }
    }

    #[test]
    fn waits_grow_up_to_a_bound() {
        let mut retry_policy = RetryPolicy::new(Duration::from_secs(3600));
        let waits: Vec<Duration> =
            (0..40).filter_map(|_| retry_policy.wait(&failed(Retry::Long, None))).collect();
        assert_eq!(waits.len(), 40);
        assert!(waits[0] <= FIRST_WAIT && waits[4] > waits[0]);
        assert!(waits[20..].iter().all(|wait| *wait >= LONGEST_WAIT / 2 && *wait <= LONGEST_WAIT));
    }

    #[test]
    fn tries_end() {
        let mut retry_policy = RetryPolicy::new(Duration::ZERO);
        let mut count = || std::iter::from_fn(|| retry_policy.wait(&failed(Retry::Some, None))).count();
        assert_eq!(count(), 4);
        assert_eq!(count(), 0);
        assert!(RetryPolicy::new(LONGEST_ABSENCE).wait(&failed(Retry::Never, None)).is_none());
    }

    #[test]
    fn a_registry_says_how_long_to_wait_within_a_bound() {
        let mut retry_policy = RetryPolicy::new(Duration::ZERO);
        assert_eq!(retry_policy.wait(&failed(Retry::Some, Some(7))), Some(Duration::from_secs(7)));
        assert_eq!(retry_policy.wait(&failed(Retry::Some, Some(3600))), None);
    }
}
