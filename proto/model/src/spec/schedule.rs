//! When a job runs.

use std::fmt;
use std::str::FromStr;
use std::time::Duration;

use crate::{UnknownWord, limits};

/// The times at which a job runs. Each of them is a tick ([`crate::Ticks`]).
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct Schedule {
    /// The five fields of a crontab line, a word like `@daily`, or `@every 10m`.
    pub cron: String,
    /// The IANA name of a time zone; UTC if empty.
    pub zone: String,
    pub overlap: RunOverlap,
    /// How late a tick may still run, for example after the managers were down.
    pub catch_up: Duration,
    /// A run that takes longer is stopped and has failed.
    pub timeout: Option<Duration>,
}

/// What happens at a tick while the run before has not ended.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub enum RunOverlap {
    #[default]
    Skip,
    /// The tick runs when that run has ended, if that is within the time to catch up.
    Wait,
    /// That run is stopped.
    Replace,
}

impl Default for Schedule {
    fn default() -> Self {
        Self {
            cron: String::new(),
            zone: String::new(),
            overlap: RunOverlap::default(),
            catch_up: limits::CATCH_UP_DEFAULT,
            timeout: None,
        }
    }
}

impl fmt::Display for Schedule {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.pad(format!("{} {}", self.cron, self.zone).trim_end())
    }
}

impl fmt::Display for RunOverlap {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.pad(match self {
            Self::Skip => "skip",
            Self::Wait => "wait",
            Self::Replace => "replace",
        })
    }
}

impl FromStr for RunOverlap {
    type Err = UnknownWord;

    fn from_str(word: &str) -> Result<Self, UnknownWord> {
        match word {
            "skip" => Ok(Self::Skip),
            "wait" => Ok(Self::Wait),
            "replace" => Ok(Self::Replace),
            _ => Err(UnknownWord { word: word.into(), known: "skip, wait, replace" }),
        }
    }
}
