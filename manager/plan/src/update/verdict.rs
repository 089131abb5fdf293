//! Decides what to do when tasks fail during an update.

use skep_model::{
    CanaryState, Change, FailureAction, Redactable, Service, Task, TaskError, Timestamp, UpdateConfig,
    UpdateFailure, UpdateState, UpdateStatus,
};

use skep_store::View;

use super::slot_result::SlotResult;
use crate::handover::config_of;
use crate::obstacles::{missing, taken_port};
use crate::release::{Transition, before_update};

/// Counts the failures. If there are too many to continue, returns the first one. A failed `pre_start` step always is.
pub(super) fn tally(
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

/// Returns the changes that pause the update or start a rollback to the previous spec.
pub(super) fn act(
    view: &View,
    service: &Service,
    mut status: UpdateStatus,
    config: &UpdateConfig,
    mut because: Redactable,
    now: Timestamp,
) -> Vec<Change> {
    // A rollback is never rolled back.
    let back = config.failure_action == FailureAction::Rollback && !status.state.is_rollback();
    let previous = back.then(|| before_update(view, service)).flatten();
    let obstacle = previous
        .as_ref()
        .and_then(|spec| missing(view, spec).or_else(|| taken_port(view, Some(service.id), spec)));
    if let Some(obstacle) = obstacle {
        because = because.before(&format!("; it cannot be rolled back, because {obstacle}"));
    } else if let Some(spec) = previous {
        let paused = Some(Box::new(UpdateStatus { state: UpdateState::Paused, ..status.clone() }));
        let failed = Service { update: paused, ..service.clone() };
        let failure = status.first_failure.map_or_else(|| TaskError::EndedEarly.into(), |it| *it);
        let reason = (because.after("update rolled back "), failure);
        return Transition::back_after(view, &failed, spec, reason, now).changes();
    }
    let (state, what) = match status.state.is_rollback() {
        true => (UpdateState::RollbackPaused, "rollback"),
        false => (UpdateState::Paused, "update"),
    };
    (status.state, status.held) = (state, false);
    status.completed_at = Some(now);
    status.message = because.after(&format!("{what} paused "));
    vec![Change::Update(Service { update: Some(Box::new(status)), ..service.clone() }.into())]
}

/// The same for a release that replaces no task, and whose last attempt has failed with this one.
pub(crate) fn halt(view: &View, service: &Service, task: &Task, now: Timestamp) -> Vec<Change> {
    let failure = Box::new(failure_of(task));
    let because = Redactable::of(&failure.error).after(&format!("because task {} keeps failing: ", task.id));
    let state = service.update.as_ref().map(|update| update.state).unwrap_or_default();
    let status =
        UpdateStatus { state, started_at: now, first_failure: Some(failure), ..UpdateStatus::default() };
    act(view, service, status, &config_of(service), because, now)
}

pub(crate) fn failure_of(task: &Task) -> UpdateFailure {
    let log_tail = task.status.container.as_deref().map(|container| container.log_tail.clone());
    UpdateFailure { task: Some(task.id), error: reason(task).clone(), log_tail: log_tail.unwrap_or_default() }
}

fn reason(task: &Task) -> &TaskError {
    task.status.error.as_deref().unwrap_or(&TaskError::EndedEarly)
}
