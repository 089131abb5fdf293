//! Says whether a rolling update has passed or failed. The updater stores the answer as Docker's `UpdateStatus`.

use std::time::Duration;

use skep_model::{
    CanaryState, FailureAction, Redactable, Service, Task, TaskError, TaskState, Timestamp, UpdateConfig,
    UpdateFailure, UpdateStatus,
};
use skep_store::View;

use super::proof::has_lasted;
use super::slot_result::SlotResult;
use crate::restarts::supervisor::gave_up;
use crate::rounds::reconciler::Plan;

/// Counts the failures. If there are too many to continue, returns the first one. A failed `pre_start` step always is.
pub(crate) fn count_failures(
    service: &Service,
    status: &mut UpdateStatus,
    config: &UpdateConfig,
    results: &[SlotResult<'_>],
) -> Option<Redactable> {
    if let Some(steps) = service.failed_steps().filter(|steps| steps.holds_tasks) {
        status.first_failure.clone_from(&steps.failure);
        return Some(steps.summary().after("because "));
    }
    if status.canary == CanaryState::Failed {
        status.first_failure =
            Some(Box::new(TaskError::CanaryFailed { verdict: status.message.to_string() }.into()));
        return Some(status.message.after("because "));
    }
    let failed = results.iter().filter_map(|result| result.failure);
    let first = failed.clone().min_by_key(|task| (task.status.at, task.id))?;
    let count = u32::try_from(failed.count()).unwrap_or(u32::MAX);
    if status.failures == 0 {
        status.first_failure = Some(Box::new(failure_of(first)));
    }
    // Tasks that failed earlier may have been deleted by now.
    status.failures = status.failures.max(count);
    let share = u64::from(status.failures) * 1_000_000;
    let too_many = share > u64::from(config.max_failure_ppm) * u64::from(status.slots);
    (too_many && config.failure_action != FailureAction::Continue).then(|| {
        Redactable::of(reason(first))
            .after(&format!("due to failure or early termination of task {}: ", first.id))
    })
}

/// Whether each of these slots has been monitored for long enough.
pub(crate) fn all_slots_have_lasted(
    view: &View,
    results: &[SlotResult<'_>],
    monitor: Duration,
    now: Timestamp,
    plan: &mut Plan,
) -> bool {
    results.iter().all(|result| {
        let Some(settled_at) = result.settled_at else { return false };
        if result.failure.is_some() {
            return plan.has_passed(settled_at, monitor, now);
        }
        let has_worked = result.tasks(view).any(|task| {
            task.status.state == TaskState::Complete || has_lasted(view, task, monitor, now, plan)
        });
        has_worked || gave_up(view, result.newest)
    })
}

pub(crate) fn failure_of(task: &Task) -> UpdateFailure {
    let log_tail = task.status.container.as_deref().map(|container| container.log_tail.clone());
    UpdateFailure { task: Some(task.id), error: reason(task).clone(), log_tail: log_tail.unwrap_or_default() }
}

fn reason(task: &Task) -> &TaskError {
    task.status.error.as_deref().unwrap_or(&TaskError::EndedEarly)
}
