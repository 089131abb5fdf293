//! The metrics of scheduled jobs and of stacks.

use std::time::Duration;

use skep_manager::{StackState, stack_state};
use skep_model::{JobHistory, RunResult, Timestamp};
use skep_store::View;

use super::sheet::{Sheet, labels};

pub(super) fn all(sheet: &mut Sheet, view: &View) {
    let jobs = || {
        view.services()
            .filter(|it| it.spec.schedule.is_some())
            .filter_map(|it| Some((&it.spec, it.runs.as_deref()?)))
    };
    let mut add = |name: &str, help, read: &dyn Fn(&JobHistory) -> u64| {
        let values = jobs().map(|(spec, runs)| {
            (labels([("service", &spec.name), ("stack", spec.stack().unwrap_or_default())]), read(runs))
        });
        sheet.gauges(name, help, values);
    };
    let seconds = |time: Timestamp| Duration::from_nanos(time.as_nanos()).as_secs();
    let has_failed = |runs: &JobHistory| runs.trouble().map(|record| record.result == RunResult::Failed);
    add("skep_job_failed", "1 if the last run of a scheduled job failed.", &|runs| {
        (has_failed(runs) == Some(true)).into()
    });
    add("skep_job_missed", "1 if its last scheduled time was skipped or missed.", &|runs| {
        (has_failed(runs) == Some(false)).into()
    });
    add("skep_job_failed_runs", "Runs that failed since the job was created.", &|runs| runs.failures);
    add("skep_job_missed_runs", "Scheduled times without a run since then.", &|runs| runs.misses);
    add("skep_job_last_success_timestamp_seconds", "When a run last succeeded; 0 if none has.", &|runs| {
        seconds(runs.succeeded_at)
    });
    add("skep_job_next_run_timestamp_seconds", "When the next run is due.", &|runs| seconds(runs.next_at));
    let mixed = view.stack_names().into_iter().map(|name| {
        (labels([("stack", &name)]), matches!(stack_state(view, &name), StackState::Mixed(_)).into())
    });
    sheet.gauges(
        "skep_stack_mixed",
        "1 if a failed deployment has left old and new versions side by side.",
        mixed,
    );
}
