//! Counts of HTTP requests.

use std::fmt;
use std::time::Duration;

/// Requests, and how they were answered.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct Traffic {
    pub requests: u64,
    /// Responses with 5xx or a gRPC status that stands for it, and requests that a task did not take or broke off.
    pub errors: u64,
    /// Responses of tasks with 4xx or a gRPC status that stands for it.
    pub client_errors: u64,
    /// Requests whose client gave up waiting.
    pub abandoned: u64,
    /// The number of responses by the time to their head; see [`Self::BOUNDS_MICROS`].
    pub latency: Vec<u64>,
    pub latency_sum_micros: u64,
}

impl Traffic {
    /// The upper bounds of the buckets of `latency`. A last one has all that is slower.
    pub const BOUNDS_MICROS: [u64; 17] = [
        250, 500, 1_000, 2_500, 5_000, 10_000, 25_000, 50_000, 100_000, 250_000, 500_000, 1_000_000,
        2_500_000, 5_000_000, 10_000_000, 30_000_000, 60_000_000,
    ];

    pub fn add(&mut self, more: &Self) {
        self.requests = self.requests.saturating_add(more.requests);
        self.errors = self.errors.saturating_add(more.errors);
        self.client_errors = self.client_errors.saturating_add(more.client_errors);
        self.abandoned = self.abandoned.saturating_add(more.abandoned);
        self.latency_sum_micros = self.latency_sum_micros.saturating_add(more.latency_sum_micros);
        self.latency.resize(Self::BOUNDS_MICROS.len() + 1, 0);
        for (sum, count) in self.latency.iter_mut().zip(&more.latency) {
            *sum = sum.saturating_add(*count);
        }
    }

    /// What was counted after `earlier`. If a counter has fallen, counting has begun again.
    #[must_use]
    pub fn since(&self, earlier: &Self) -> Self {
        if self.requests < earlier.requests {
            return self.clone();
        }
        let before = earlier.latency.iter().chain(std::iter::repeat(&0));
        Self {
            requests: self.requests - earlier.requests,
            errors: self.errors.saturating_sub(earlier.errors),
            client_errors: self.client_errors.saturating_sub(earlier.client_errors),
            abandoned: self.abandoned.saturating_sub(earlier.abandoned),
            latency: self
                .latency
                .iter()
                .zip(before)
                .map(|(now, before)| now.saturating_sub(*before))
                .collect(),
            latency_sum_micros: self.latency_sum_micros.saturating_sub(earlier.latency_sum_micros),
        }
    }

    /// The requests that did not succeed, for whatever reason.
    pub fn unsuccessful(&self) -> u64 {
        self.errors.saturating_add(self.client_errors).saturating_add(self.abandoned)
    }

    /// A count as a percentage of the requests.
    pub fn percent(&self, count: u64) -> f64 {
        // A response may fail long after its request was counted.
        count.min(self.requests) as f64 * 100.0 / self.requests.max(1) as f64
    }

    /// The number of responses in buckets that end after this time.
    pub fn slower_than(&self, time: Duration) -> u64 {
        let faster =
            Self::BOUNDS_MICROS.iter().filter(|bound| Duration::from_micros(**bound) <= time).count();
        self.latency.iter().skip(faster).fold(0, |sum, count| sum.saturating_add(*count))
    }

    /// The first bound within which this percentage of the responses began; none without responses.
    pub fn percentile(&self, percent: u8) -> Option<Duration> {
        let all = u128::from(self.slower_than(Duration::ZERO));
        if all == 0 {
            return None;
        }
        let mut bounds = Self::BOUNDS_MICROS.map(Duration::from_micros).into_iter();
        let is_enough = |bound: &Duration| {
            (all - u128::from(self.slower_than(*bound))) * 100 >= all * u128::from(percent)
        };
        let last = bounds.next_back();
        bounds.find(is_enough).or(last)
    }
}

impl fmt::Display for Traffic {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{} requests", self.requests)?;
        if self.requests > 0 {
            write!(out, ", {:.1}% errors", self.percent(self.errors))?;
        }
        for (count, what) in [(self.client_errors, "4xx"), (self.abandoned, "abandoned")] {
            if count > 0 {
                write!(out, ", {:.1}% {what}", self.percent(count))?;
            }
        }
        if let Some(time) = self.percentile(95) {
            write!(out, ", p95 {time:?}")?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn counts_add_up_and_give_percentiles() {
        let one = Traffic {
            requests: 100,
            errors: 2,
            client_errors: 3,
            abandoned: 1,
            latency: vec![94, 0, 0, 6],
            latency_sum_micros: 7,
        };
        let mut sum = Traffic::default();
        assert_eq!(sum.to_string(), "0 requests");
        sum.add(&one);
        assert_eq!(sum.percentile(94), Some(Duration::from_micros(250)));
        let first = sum.clone();
        sum.add(&one);
        assert_eq!(sum.to_string(), "200 requests, 2.0% errors, 3.0% 4xx, 1.0% abandoned, p95 2.5ms");
        assert_eq!((sum.since(&first), first.since(&sum)), (first.clone(), first));
    }
}
