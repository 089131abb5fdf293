//! Exponential backoff.

use std::time::Duration;

/// The wait doubles after each failure, from a first value up to a maximum.
#[derive(Clone, Debug)]
pub struct Backoff {
    first: Duration,
    longest: Duration,
    failures: u32,
}

impl Backoff {
    /// Starts with `first`; no wait is longer than `longest`.
    pub const fn new(first: Duration, longest: Duration) -> Self {
        Self { first, longest, failures: 0 }
    }

    /// Counts one more failure and returns how long to wait now.
    pub fn next_wait(&mut self) -> Duration {
        self.failures = self.failures.saturating_add(1);
        self.wait_after(self.failures)
    }

    /// Between half of [`Self::next_wait`] and all of it, so that many nodes do not retry at the same moment. `fraction` is a
    /// random number from 0 to 1.
    pub fn next_random_wait(&mut self, fraction: f64) -> Duration {
        self.next_wait().mul_f64(0.5 + fraction / 2.0)
    }

    /// The wait after this many failures in a row, for callers that count them. It is zero if there were none.
    pub fn wait_after(&self, failures: u32) -> Duration {
        let Some(doublings) = failures.checked_sub(1) else { return Duration::ZERO };
        self.first.saturating_mul(2_u32.saturating_pow(doublings)).min(self.longest)
    }

    /// Starts over after a success.
    pub fn reset(&mut self) {
        self.failures = 0;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const BACKOFF: Backoff = Backoff::new(Duration::from_millis(100), Duration::from_secs(1));

    #[test]
    fn waits_grow_to_the_longest_and_start_over() {
        let mut backoff = BACKOFF;
        let waits: Vec<_> = (0..6).map(|_| backoff.next_wait().as_millis()).collect();
        assert_eq!(waits, [100, 200, 400, 800, 1000, 1000]);
        backoff.reset();
        assert_eq!(backoff.next_wait().as_millis(), 100);
    }

    #[test]
    fn a_random_wait_is_at_least_half_as_long() {
        let mut backoff = BACKOFF;
        let waits = [0.0, 0.5, 1.0].map(|fraction| backoff.next_random_wait(fraction).as_millis());
        assert_eq!(waits, [50, 150, 400]);
    }

    #[test]
    fn any_number_of_failures_has_a_wait() {
        assert_eq!([0, 1, u32::MAX].map(|failures| BACKOFF.wait_after(failures).as_millis()), [0, 100, 1000]);
    }
}
