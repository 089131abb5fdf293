//! Wall-clock time as kept in the store.

use std::time::Duration;

use crate::limits;

/// Nanoseconds since 1970-01-01T00:00:00Z. Zero means "never".
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct Timestamp(u64);

impl Timestamp {
    /// The value that means "never".
    pub const NEVER: Self = Self(0);

    /// The time this many nanoseconds after the epoch.
    pub const fn from_nanos(nanos: u64) -> Self {
        Self(nanos)
    }

    /// Nanoseconds since the epoch.
    pub const fn as_nanos(self) -> u64 {
        self.0
    }

    /// The time this much later, or the last one that can be represented.
    #[must_use]
    pub fn plus(self, duration: Duration) -> Self {
        let nanos = u64::try_from(duration.as_nanos()).unwrap_or(u64::MAX);
        Self(self.0.saturating_add(nanos))
    }

    /// The time passed since `earlier`; zero if `earlier` is not earlier.
    pub fn since(self, earlier: Self) -> Duration {
        Duration::from_nanos(self.0.saturating_sub(earlier.0))
    }

    /// When a wait of this length ends that began at this time; none if it is over. It is also over if it
    /// began in the future: a leader whose clock was ahead wrote that time, and waiting for it could take
    /// hours.
    pub fn wait_end(self, length: Duration, now: Self) -> Option<Self> {
        if self.since(now) >= limits::CLOCK_SKEW_SHOWN {
            return None;
        }
        self.full_wait_end(length, now)
    }

    /// The same for a wait that keeps a task with its data. No earlier leader's clock cuts it short: to wait too long delays a
    /// task, but to give up early starts it without its data.
    pub fn full_wait_end(self, length: Duration, now: Self) -> Option<Self> {
        let end = self.plus(length);
        (now < end).then_some(end)
    }

    /// How far this reading of a node's clock is ahead of `now`, in milliseconds. Small differences give 0, because they include
    /// the time that a call takes.
    pub fn ahead_ms(self, now: Self) -> i64 {
        let ahead = self.since(now);
        let behind = now.since(self);
        if ahead.max(behind) < crate::limits::CLOCK_SKEW_SHOWN {
            return 0;
        }
        let ms = |span: Duration| i64::try_from(span.as_millis()).unwrap_or(i64::MAX);
        ms(ahead) - ms(behind)
    }

    /// As flags such as `--at` accept it, to the nanosecond.
    pub fn to_rfc3339(self) -> String {
        jiff::Timestamp::from_nanosecond(self.as_nanos().into()).unwrap_or_default().to_string()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_wait_ends_on_time_and_at_once_if_it_began_in_the_future() {
        let (minute, second) = (Duration::from_secs(60), Duration::from_secs(1));
        let began = Timestamp::from_nanos(1 << 60);
        let end = began.plus(minute);
        assert_eq!(began.wait_end(minute, began), Some(end));
        assert_eq!(began.wait_end(minute, began.plus(59 * second)), Some(end));
        assert_eq!(began.wait_end(minute, end), None);
        let now = began;
        let slightly = now.plus(second / 2);
        assert_eq!(slightly.wait_end(minute, now), Some(slightly.plus(minute)), "no two clocks are equal");
        assert_eq!(now.plus(60 * minute).wait_end(minute, now), None);
    }
}
