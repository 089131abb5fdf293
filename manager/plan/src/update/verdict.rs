//! Decides what to do when tasks fail during an update.

use std::sync::Arc;

use skep_model::{
    Change, FailureAction, Service, Task, Timestamp, UpdateConfig, UpdateFailure, UpdateState, UpdateStatus,
};

use skep_store::View;

use super::fallback::fallback;
use super::slot_result::SlotResult;
use crate::obstacles::{missing, taken_port};

/// Counts the failures. If there are too many to continue, returns the first failed task.
pub(super) fn tally<'a>(
    status: &mut UpdateStatus,
    config: &UpdateConfig,
    results: &[SlotResult<'a>],
) -> Option<&'a Arc<Task>> {
    let failed = results.iter().filter_map(|result| result.failure);
    let first = failed.clone().min_by_key(|task| (task.status.at, task.id))?;
    let count = u32::try_from(failed.count()).unwrap_or(u32::MAX);
    if status.failures == 0 {
        status.first_failure = Some(Box::new(failure(first)));
    }
    // Tasks that failed earlier may have been deleted by now.
    status.failures = status.failures.max(count);
    let share = u64::from(status.failures) * 1_000_000;
    let too_many = share > u64::from(config.max_failure_ppm) * u64::from(status.slots);
    (too_many && config.failure_action != FailureAction::Continue).then_some(first)
}

/// Returns the changes that pause the update or start a rollback to the previous spec.
pub(super) fn act(
    view: &View,
    service: &Service,
    mut status: UpdateStatus,
    config: &UpdateConfig,
    task: &Task,
    now: Timestamp,
) -> Vec<Change> {
    let mut because = format!("due to failure or early termination of task {}: {}", task.id, reason(task));
    // A rollback is never rolled back.
    let back = config.failure_action == FailureAction::Rollback && !status.state.is_rollback();
    let previous = back.then(|| fallback(view, service)).flatten();
    let obstacle = previous
        .as_ref()
        .and_then(|spec| missing(view, spec).or_else(|| taken_port(view, Some(service.id), spec)));
    if let Some(obstacle) = obstacle {
        because += &format!("; it cannot be rolled back, because {obstacle}");
    } else if let Some(spec) = previous {
        let (next, revision) = service.with_spec(Arc::new(spec), now);
        let update = UpdateStatus {
            state: UpdateState::RollbackStarted,
            started_at: now,
            message: format!("update rolled back {because}"),
            // This is the reason for the rollback. A failure during the rollback replaces it.
            first_failure: status.first_failure,
            ..UpdateStatus::default()
        };
        // There is no previous spec any more, because the failed one is not worth going back to.
        let next = Service { previous_spec: None, update: Some(Box::new(update)), ..next };
        return vec![Change::Update(next.into()), Change::Create(revision.into())];
    }
    let (state, what) = match status.state.is_rollback() {
        true => (UpdateState::RollbackPaused, "rollback"),
        false => (UpdateState::Paused, "update"),
    };
    status.state = state;
    status.completed_at = Some(now);
    status.message = format!("{what} paused {because}");
    vec![Change::Update(Service { update: Some(Box::new(status)), ..service.clone() }.into())]
}

fn failure(task: &Task) -> UpdateFailure {
    let log_tail = task.status.container.as_deref().map(|container| container.log_tail.clone());
    UpdateFailure {
        task: Some(task.id),
        error: reason(task).to_owned(),
        log_tail: log_tail.unwrap_or_default(),
    }
}

/// The task's error message.
fn reason(task: &Task) -> &str {
    if task.status.error.is_empty() { "it ended by itself" } else { &task.status.error }
}
