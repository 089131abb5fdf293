//! Settings for rolling updates and rollbacks.

use std::fmt;
use std::str::FromStr;
use std::time::Duration;

use crate::{UnknownWord, limits};

/// How running tasks are updated to a new spec, or returned to the previous one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct UpdateConfig {
    /// Number of slots updated at the same time; 0 means all.
    pub parallelism: u64,
    /// Delay between one batch of slots and the next.
    pub delay: Duration,
    /// What to do if too many tasks fail.
    pub failure_action: FailureAction,
    /// How long a task is watched once it runs. One that ends within this time counts as failed.
    pub monitor: Duration,
    /// Accepted share of failures, in millionths of the slots to change.
    pub max_failure_ppm: u32,
    /// Whether the old task stops before the new one starts.
    pub order: UpdateOrder,
}

impl UpdateConfig {
    /// How long a `start-first` task without a health check has to run before its predecessor stops.
    pub fn handover_time(&self) -> Duration {
        self.monitor.min(limits::UPDATE_MONITOR_DEFAULT)
    }
}

impl Default for UpdateConfig {
    fn default() -> Self {
        Self {
            parallelism: limits::UPDATE_PARALLELISM_DEFAULT,
            delay: Duration::ZERO,
            failure_action: FailureAction::default(),
            monitor: limits::UPDATE_MONITOR_DEFAULT,
            max_failure_ppm: 0,
            order: UpdateOrder::default(),
        }
    }
}

/// What to do with an update if too many of its tasks fail.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub enum FailureAction {
    /// Stop until the service is changed again.
    #[default]
    Pause,
    Continue,
    /// Return to the previous spec. For a rollback this means `Pause`.
    Rollback,
}

/// The order of stopping the old task and starting the new one in a slot.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub enum UpdateOrder {
    /// The old task ends before the new one starts.
    #[default]
    StopFirst,
    /// The new task runs before the old one is stopped.
    StartFirst,
}

impl fmt::Display for FailureAction {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.pad(match self {
            Self::Pause => "pause",
            Self::Continue => "continue",
            Self::Rollback => "rollback",
        })
    }
}

impl FromStr for FailureAction {
    type Err = UnknownWord;

    fn from_str(word: &str) -> Result<Self, UnknownWord> {
        match word {
            "pause" => Ok(Self::Pause),
            "continue" => Ok(Self::Continue),
            "rollback" => Ok(Self::Rollback),
            _ => Err(UnknownWord { word: word.into(), known: "pause, continue, rollback" }),
        }
    }
}

impl fmt::Display for UpdateOrder {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.pad(match self {
            Self::StopFirst => "stop-first",
            Self::StartFirst => "start-first",
        })
    }
}

impl FromStr for UpdateOrder {
    type Err = UnknownWord;

    fn from_str(word: &str) -> Result<Self, UnknownWord> {
        match word {
            "stop-first" => Ok(Self::StopFirst),
            "start-first" => Ok(Self::StartFirst),
            _ => Err(UnknownWord { word: word.into(), known: "stop-first, start-first" }),
        }
    }
}
