//! Judges a release that no update has proven, such as one that was deployed while its service was stopped.

use skep_model::{
    Change, FailureAction, Redactable, Service, Task, TaskState, Timestamp, UpdateStatus, limits,
};
use skep_store::View;

use super::step::watch_time;
use super::verdict;
use crate::handover::config_of;
use crate::reconciler::Plan;
use crate::release::proven_now;

/// It gets as many attempts as a new service: what it needs may be starting too.
pub(super) fn judge(view: &View, now: Timestamp, service: &Service, plan: &mut Plan) {
    let proven = proven_now(view, service, now);
    if proven != service.proven {
        return plan.group([Change::Update(Service { proven, ..service.clone() }.into())]);
    }
    let config = config_of(service);
    let is_last_attempt = |task: &Task| {
        task.status.state.is_ended()
            && task.restarts.as_ref().is_some_and(|it| it.attempts + 1 >= limits::RELEASE_FAILURES_MAX)
    };
    let may_fail = service.update.is_none() && config.failure_action != FailureAction::Continue;
    if let Some(task) = view.service_unsettled(service.id).find(|task| may_fail && is_last_attempt(task)) {
        let failure = Box::new(verdict::failure(task));
        let because =
            Redactable::of(&failure.error).after(&format!("because task {} keeps failing: ", task.id));
        let status =
            UpdateStatus { started_at: now, first_failure: Some(failure), ..UpdateStatus::default() };
        return plan.group(verdict::act(view, service, status, &config, because, now));
    }
    let running = view.wanted_tasks(service.id).filter(|task| task.status.state == TaskState::Running);
    running
        .filter_map(|task| task.status.at.wait_end(watch_time(&config), now))
        .for_each(|end| plan.wake(end));
}
