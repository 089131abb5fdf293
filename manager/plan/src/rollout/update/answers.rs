//! Fails the update of a routed service whose new version gives visitors server errors that the old one does not.

use skep_model::{
    CanaryState, Change, FailureAction, Redactable, ReleaseCause, Service, TaskError, Timestamp, Traffic,
    UpdateOrder, UpdateState,
};
use skep_store::View;

use super::canary::{CERTAIN, has_other_container, is_worse};
use super::failure_action::pause_or_roll_back;
use crate::tasks::handover::{has_data, update_config_of};

/// By how much the share of errors must be higher. A few seconds of requests show only gross faults; a canary finds the others.
const MORE_ERRORS: f64 = 0.1;
/// The same if the old version has stopped, so that a fault which would hit both cannot be told apart.
const MORE_ERRORS_ALONE: f64 = 0.5;

/// Whether an update gives a routed service another container, and has no canary to judge that.
pub fn is_judged_by_answers(view: &View, service: &Service) -> bool {
    let spec = &service.spec;
    let is_updating = service
        .update
        .as_ref()
        .is_some_and(|update| update.state == UpdateState::Updating && update.canary == CanaryState::None);
    is_updating
        && spec.is_proxied()
        && service.releases.wanted.cause == ReleaseCause::Update
        && spec.update.is_none_or(|update| update.failure_action != FailureAction::Continue)
        && view.release(service.id, service.proven).is_some_and(|proven| {
            proven.spec.is_proxied() && has_other_container(view, &proven.spec, service)
        })
}

/// The changes that end the update if its requests show that it has failed. They are those of the old version before the new
/// one got any, those of the old version since, and those of the new one.
pub fn fail_by_answers(
    view: &View,
    service: &Service,
    requests: [&Traffic; 3],
    now: Timestamp,
) -> Vec<Change> {
    let Some((verdict, status)) = verdict(requests).zip(service.update.as_deref()) else { return Vec::new() };
    let mut config = update_config_of(view, service);
    // A paused update would leave the new tasks their visitors. But the old version must not get data that they may have converted.
    if config.order == UpdateOrder::StartFirst
        || !view.wanted_tasks(service.id).any(|task| has_data(view, task))
    {
        config.failure_action = FailureAction::Rollback;
    }
    let error = TaskError::AnswersWithErrors { verdict };
    let because = Redactable::of(&error).after("because ");
    let mut status = status.clone();
    status.first_failure = Some(Box::new(error.into()));
    pause_or_roll_back(view, service, status, &config, because, now)
}

fn verdict([before, beside, new]: [&Traffic; 3]) -> Option<String> {
    let mut old = beside.clone();
    // Earlier requests would hide a fault that has begun since, and hits both versions.
    if beside.errors == 0 {
        old.add(before);
    }
    let least = if beside.requests == 0 { MORE_ERRORS_ALONE } else { MORE_ERRORS };
    is_worse([&old, new].map(|side| (side.errors, side.requests)), least, CERTAIN).then(|| {
        format!(
            "the new version answered {} of {} requests with server errors, and the old one {} of {}",
            new.errors, new.requests, old.errors, old.requests
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_errors_that_the_old_version_does_not_have_fail_a_release() {
        // Errors and requests: of the old version before, of the old version meanwhile, and of the new one.
        for (case, requests, fails) in [
            ("all fail", [(0, 600), (0, 5), (4, 4)], true),
            ("one page fails", [(0, 600), (0, 20), (5, 20)], true),
            ("a single error", [(0, 600), (0, 5), (1, 5)], false),
            ("the database has just gone", [(0, 600), (9, 10), (10, 10)], false),
            ("the old version is broken too", [(300, 600), (0, 0), (10, 20)], false),
            ("a few errors after the old task has stopped", [(0, 600), (0, 0), (5, 20)], false),
            ("most fail after the old task has stopped", [(0, 600), (0, 0), (18, 20)], true),
            ("nothing is known of the old version", [(0, 0), (0, 0), (9, 9)], false),
        ] {
            let traffic =
                requests.map(|(errors, requests)| Traffic { requests, errors, ..Traffic::default() });
            assert_eq!(verdict(traffic.each_ref()).is_some(), fails, "{case}");
        }
    }
}
