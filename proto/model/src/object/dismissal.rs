//! Why and when managers decided to stop a task.

use crate::{StopReason, Timestamp};

/// The decision of managers to stop a task. `skep why` shows it.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct Dismissal {
    /// When they decided.
    pub at: Timestamp,
    pub why: StopReason,
}
