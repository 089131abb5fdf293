//! The runs of a job, and how far its schedule has come.

use std::fmt;

use crate::{Redactable, Timestamp, limits};

/// What a job has done. Only jobs with a schedule, and those that were run by hand, have one.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct JobHistory {
    /// The next tick; never until the leader has computed it.
    pub next_at: Timestamp,
    /// The leader's time when it did so. If that is in the future, a clock was wrong.
    pub planned_at: Timestamp,
    /// The periods whose ticks were run or skipped, in order. None of them runs again, whatever the clock says.
    pub used: Vec<Period>,
    /// The latest runs, and ticks without a run; oldest first.
    pub records: Vec<RunRecord>,
    /// When the last successful run ended.
    pub succeeded_at: Timestamp,
    /// Number of all runs that failed or ran out of time.
    pub failures: u64,
    /// Number of all ticks that were skipped or missed.
    pub misses: u64,
}

/// The time from one tick to another, both included.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct Period {
    pub first: Timestamp,
    pub last: Timestamp,
}

/// One run of a job, or ticks in a row that got none.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct RunRecord {
    /// The run's number, from 1; 0 for ticks without a run.
    pub run: u64,
    /// The spec version with which it began, see [`crate::JobRun`].
    pub since_spec_version: u64,
    /// Its tick, or the first one; never if no schedule started it.
    pub due_at: Timestamp,
    /// Number of ticks without a run.
    pub ticks: u64,
    pub started_at: Timestamp,
    pub ended_at: Timestamp,
    pub result: RunResult,
    /// Why it did not succeed.
    pub message: Redactable,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub enum RunResult {
    #[default]
    Running,
    Succeeded,
    Failed,
    /// It was stopped for another run.
    Replaced,
    /// The run before had not ended.
    Skipped,
    /// It was too late to catch up.
    Missed,
}

impl JobHistory {
    /// The run that has not ended.
    pub fn running(&self) -> Option<&RunRecord> {
        self.last_run().filter(|record| record.result == RunResult::Running)
    }

    pub fn last_run(&self) -> Option<&RunRecord> {
        self.records.iter().rfind(|record| record.run != 0)
    }

    /// The last failure, or the last ticks without a run, unless a run that began later has succeeded.
    pub fn trouble(&self) -> Option<&RunRecord> {
        // A skipped tick must not hide the failure of the run that was in its way.
        let ended = self
            .records
            .iter()
            .rfind(|record| matches!(record.result, RunResult::Succeeded | RunResult::Failed));
        if ended.is_some_and(|record| record.result == RunResult::Failed) {
            return ended;
        }
        let last = self
            .records
            .iter()
            .rfind(|record| !matches!(record.result, RunResult::Running | RunResult::Replaced));
        last.filter(|record| record.result != RunResult::Succeeded)
    }

    /// Ends the run that has not ended, if there is one.
    pub fn end_run(&mut self, result: RunResult, message: Redactable, at: Timestamp) {
        let Some(record) = self.records.iter_mut().rfind(|record| record.result == RunResult::Running) else {
            return;
        };
        record.result = result;
        record.message = message;
        record.ended_at = at;
        self.failures += u64::from(result == RunResult::Failed);
        if result == RunResult::Succeeded {
            self.succeeded_at = at;
        }
    }

    /// Adds a record, and drops the oldest above the limit. Ticks without a run join those right before them.
    pub fn add(&mut self, record: RunRecord) {
        self.misses = self.misses.saturating_add(record.ticks);
        match self.records.last_mut() {
            Some(last) if record.run == 0 && last.result == record.result => {
                last.ticks = last.ticks.saturating_add(record.ticks);
                last.ended_at = record.ended_at;
            }
            _ => self.records.push(record),
        }
        if self.records.len() > limits::RUNS_KEPT {
            let is_running = self.records.first().is_some_and(|first| first.result == RunResult::Running);
            // A run keeps its record until it ends.
            self.records.remove(if is_running { 1 } else { 0 });
        }
    }
}

impl fmt::Display for RunResult {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.pad(match self {
            Self::Running => "running",
            Self::Succeeded => "succeeded",
            Self::Failed => "failed",
            Self::Replaced => "replaced",
            Self::Skipped => "skipped",
            Self::Missed => "missed",
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failure_is_the_trouble_until_a_run_succeeds() {
        use RunResult::{Failed, Running, Skipped, Succeeded};
        let trouble = |results: &[RunResult]| {
            let records =
                results.iter().map(|result| RunRecord { result: *result, ..RunRecord::default() }).collect();
            JobHistory { records, ..JobHistory::default() }.trouble().map(|record| record.result)
        };
        assert_eq!(trouble(&[Failed, Skipped, Running, Skipped]), Some(Failed));
        assert_eq!(trouble(&[Failed, Succeeded, Skipped]), Some(Skipped));
        assert_eq!(trouble(&[Failed, Skipped, Succeeded]), None);
    }
}
