//! Decides whether a revision of a stack has succeeded, from the services that it has changed.

use skep_model::{
    Change, RecordedService, Redactable, RevisionCause, RevisionOutcome, RunResult, Service, StackRevision,
    Task, TaskState, Timestamp, limits,
};
use skep_store::View;

use crate::release::{is_same_release, is_unproven};
use crate::restart::gave_up;
use crate::runs::ending;
use crate::update::{is_interchangeable, is_possible};

/// How far a revision, or one of its services, has come. The worst is the largest.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Progress {
    Done,
    /// All tasks run, and are watched until this time.
    Watched(Timestamp),
    /// With the name of a service that is not ready.
    Waiting(String),
    Failed(Redactable),
}

pub(super) fn progress(view: &View, record: &StackRevision, now: Timestamp) -> Progress {
    let watched = record.services.iter().filter(|it| it.watched).filter_map(|it| view.service(it.id));
    let each = watched.map(|service| match of_service(view, record, service, now) {
        Progress::Failed(error) => Progress::Failed(error.after(&format!("service {}: ", service.spec.name))),
        progress => progress,
    });
    each.max().unwrap_or(Progress::Done)
}

/// The outcome of a revision whose services all run. One of them may have left it before that was proven.
pub(super) fn success(view: &View, record: &StackRevision) -> RevisionOutcome {
    let was_left = |recorded: &RecordedService| {
        let service = view
            .service(recorded.id)
            .filter(|it| it.spec_version != recorded.spec_version && !it.spec.mode.is_job());
        service.zip(view.release(recorded.id, recorded.spec_version)).is_some_and(|(service, own)| {
            ![&service.spec]
                .into_iter()
                .chain(&service.previous_spec)
                .any(|it| is_interchangeable(it, &own.spec) || is_same_release(view, it, &own.spec))
        })
    };
    match record.services.iter().any(|it| it.watched && was_left(it)) {
        true => RevisionOutcome::Superseded,
        false => RevisionOutcome::Succeeded,
    }
}

/// Whether a service of the stack waits to be pruned. Its successor then gets no benefit of the doubt.
pub(super) fn prunes(view: &View, record: &StackRevision) -> bool {
    view.stack_services(&record.name).iter().any(|service| service.pruned.is_some())
}

/// Whether one of its services has had another release that worked, and the new one has yet to.
pub(super) fn has_unproven_release(view: &View, record: &StackRevision) -> bool {
    record
        .services
        .iter()
        .filter_map(|it| view.service(it.id).filter(|_| it.watched))
        .any(|it| is_unproven(view, it))
}

/// The change that gives a record its outcome.
pub(super) fn ended(
    record: &StackRevision,
    outcome: RevisionOutcome,
    error: Redactable,
    now: Timestamp,
) -> Change {
    Change::Update(StackRevision { outcome, error, ended_at: now, ..record.clone() }.into())
}

pub(super) fn of_service(view: &View, record: &StackRevision, service: &Service, now: Timestamp) -> Progress {
    let waiting = || Progress::Waiting(service.spec.name.clone());
    if let Some(steps) = service.pre_start.as_deref().filter(|steps| !steps.has_succeeded()) {
        return if steps.is_running() { waiting() } else { Progress::Failed(steps.summary()) };
    }
    let goes_forward = matches!(record.cause, RevisionCause::Deployment | RevisionCause::ServiceChange);
    match service.update.as_deref() {
        Some(update) if update.state.is_paused() => Progress::Failed(update.message.clone()),
        Some(update)
            if goes_forward
                && update.state.is_rollback()
                && let Some(failure) = &update.first_failure =>
        {
            Progress::Failed(Redactable::of(&failure.error).after("its update was rolled back: "))
        }
        Some(update) if update.state.is_running() => waiting(),
        Some(_) => Progress::Done,
        None if service.spec.schedule.is_some() => Progress::Done,
        None if service.spec.mode.is_job() => match ending(view, service) {
            Some((RunResult::Succeeded, _)) => Progress::Done,
            Some((_, error)) => Progress::Failed(error),
            None => crashing(view, record, service).unwrap_or_else(waiting),
        },
        None if is_possible(view, service) || was_stopped_early(view, record, service) => waiting(),
        None => {
            crashing(view, record, service).or_else(|| running(view, service, now)).unwrap_or_else(waiting)
        }
    }
}

/// A stop proves nothing.
fn was_stopped_early(view: &View, record: &StackRevision, service: &Service) -> bool {
    service.spec.mode.replicas() == Some(0)
        && record.cause == RevisionCause::Deployment
        && record.service(&service.spec.name).is_some_and(|it| it.replicas != Some(0))
        && (service.proven != service.spec_version || prunes(view, record))
}

/// The failure of a service that has no update to judge it, because it is new or a job.
fn crashing(view: &View, record: &StackRevision, service: &Service) -> Option<Progress> {
    let is_hopeless = |task: &Task| {
        let attempts = task.restarts.as_ref().map_or(0, |history| history.attempts);
        // A job with a limit of attempts gets them all.
        let has_limit = service.spec.mode.is_job() && service.spec.task.restart.attempts_max > 0;
        (attempts + 1 >= limits::RELEASE_FAILURES_MAX && !has_limit) || gave_up(view, task)
    };
    let mut failed = view.failed_after(service.id, record.at).filter(|task| !task.was_killed_with_host());
    let task = failed.find(|task| task.spec_version == service.spec_version && is_hopeless(task))?;
    Some(Progress::Failed(task.status.error_text().after(&format!("task {} failed: ", task.id))))
}

/// None if tasks are missing.
pub(super) fn running(view: &View, service: &Service, now: Timestamp) -> Option<Progress> {
    let counts = view.task_counts(service.id);
    let wanted = service.spec.mode.replicas().unwrap_or(counts.slots.into());
    if u64::from(counts.running + counts.complete) < wanted {
        return None;
    }
    let monitor = service.spec.update.unwrap_or_default().monitor;
    let runs = view.wanted_tasks(service.id).filter(|task| task.status.state == TaskState::Running);
    Some(
        runs.filter_map(|task| task.status.at.wait_end(monitor, now))
            .max()
            .map_or(Progress::Done, Progress::Watched),
    )
}
