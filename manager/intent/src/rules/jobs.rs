//! Finds the changes that run a job although they look as if they turned it off.

use super::change::ServiceChange;
use crate::{Finding, FindingCode};

/// A job without a schedule runs whenever it is changed, so leaving it idle now would only put off the surprise.
pub(super) fn finding(change: ServiceChange<'_>) -> Option<Finding> {
    let (old, new) = change.old.zip(change.new)?;
    let has_lost_schedule = old.spec.schedule.is_some() && new.spec.schedule.is_none();
    let runs = new.job != old.job && !new.is_finished() && !new.spec.mode.is_suspended_job();
    let name = &new.spec.name;
    (has_lost_schedule && runs).then(|| {
        let text = format!(
            "Without its schedule it would run now, and after each change. To turn it off, keep the schedule and run \"skep job \
             suspend {name}\"."
        );
        Finding::new(FindingCode::UnscheduledRun, name, text)
    })
}
