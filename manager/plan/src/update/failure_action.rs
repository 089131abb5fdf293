//! Pauses or rolls back an update that has failed, as its `failure_action` says.

use skep_model::{
    Change, FailureAction, Redactable, Service, Task, TaskError, Timestamp, UpdateConfig, UpdateState,
    UpdateStatus,
};
use skep_store::View;

use crate::handover::config_of;
use crate::obstacles::{missing, taken_port};
use crate::release::{Transition, before_update, failure_of};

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
    act(view, service, status, &config_of(view, service), because, now)
}
