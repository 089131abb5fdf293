//! Conversions that several parts of a spec need.

use std::time::Duration;

/// The duration in nanoseconds, as the API counts it.
pub(super) fn nanos(duration: Duration) -> u64 {
    u64::try_from(duration.as_nanos()).unwrap_or(u64::MAX)
}

/// The list, or none if it is empty, because Docker leaves out empty lists.
pub(super) fn filled<T>(items: Vec<T>) -> Option<Vec<T>> {
    (!items.is_empty()).then_some(items)
}

/// Whether a number is left out, as Docker leaves out most that are zero.
pub(super) fn is_zero<T: Default + PartialEq>(number: &T) -> bool {
    *number == T::default()
}
