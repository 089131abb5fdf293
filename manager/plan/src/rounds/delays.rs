//! Counts how long rounds of planning take.

use std::time::Duration;

/// The times of the rounds that changed something, each from its start until its changes were committed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Delays {
    /// All times together.
    pub sum: Duration,
    /// For each of [`Self::BOUNDS`], the rounds that took at most that long, and longer than the bound before.
    pub counts: [u64; 9],
}

impl Delays {
    /// The bounds in seconds.
    pub const BOUNDS: [f64; 9] = [0.005, 0.01, 0.025, 0.1, 0.25, 1.0, 2.5, 10.0, f64::INFINITY];

    pub(crate) fn add(&mut self, time: Duration) {
        self.sum = self.sum.saturating_add(time);
        self.counts[Self::BOUNDS.partition_point(|bound| *bound < time.as_secs_f64())] += 1;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_time_is_counted_once() {
        let mut delays = Delays::default();
        for time in [Duration::ZERO, Duration::from_secs(1), Duration::from_millis(1001), Duration::MAX] {
            delays.add(time);
        }
        assert_eq!(delays.counts, [1, 0, 0, 0, 0, 1, 1, 0, 1]);
    }
}
