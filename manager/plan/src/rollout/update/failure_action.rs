//! Pauses or rolls back an update that has failed, as its `failure_action` says.

use skep_model::{
    Change, FailureAction, Redactable, Service, Task, TaskError, Timestamp, UpdateConfig, UpdateState,
    UpdateStatus,
};
use skep_store::View;

use crate::rollout::obstacles::{missing_reference, taken_port};
use crate::rollout::release::{Transition, before_update, failure_of};
use crate::tasks::handover::update_config_of;

/// Returns the changes that pause the update or start a rollback to the previous spec.
pub(super) fn pause_or_roll_back(
    view: &View,
    service: &Service,
    mut status: UpdateStatus,
    config: &UpdateConfig,
    mut because: Redactable,
    now: Timestamp,
) -> Vec<Change> {
    // A rollback is never rolled back.
    let rolls_back = config.failure_action == FailureAction::Rollback && !status.state.is_rollback();
    let previous = if rolls_back { before_update(view, service) } else { None };
    let obstacle = previous
        .as_ref()
        .and_then(|spec| missing_reference(view, spec).or_else(|| taken_port(view, Some(service.id), spec)));
    if let Some(obstacle) = obstacle {
        because = because.before(&format!("; it cannot be rolled back, because {obstacle}"));
    } else if let Some(spec) = previous {
        let paused = Some(Box::new(UpdateStatus { state: UpdateState::Paused, ..status.clone() }));
        let failed = Service { update: paused, ..service.clone() };
        let failure = status.first_failure.map_or_else(|| TaskError::EndedEarly.into(), |failure| *failure);
        let reason = (because.after("update rolled back "), failure);
        return Transition::back_after(view, &failed, spec, reason, now).changes();
    }
    let (state, what) = if status.state.is_rollback() {
        (UpdateState::RollbackPaused, "rollback")
    } else {
        (UpdateState::Paused, "update")
    };
    status.state = state;
    status.held = false;
    status.completed_at = Some(now);
    status.message = because.after(&format!("{what} paused "));
    vec![Change::Update(Service { update: Some(Box::new(status)), ..service.clone() }.into())]
}

/// Pauses or rolls back a release that has no rolling update, because it replaces no task. `task` is its last failed
/// attempt.
pub(crate) fn halt(view: &View, service: &Service, task: &Task, now: Timestamp) -> Vec<Change> {
    let failure = Box::new(failure_of(task));
    let because = Redactable::of(&failure.error).after(&format!("because task {} keeps failing: ", task.id));
    let state = service.update.as_ref().map(|update| update.state).unwrap_or_default();
    let status =
        UpdateStatus { state, started_at: now, first_failure: Some(failure), ..UpdateStatus::default() };
    pause_or_roll_back(view, service, status, &update_config_of(view, service), because, now)
}
