//! Converts a state that an earlier version has stored, as far as that takes more than one object. A new leader writes
//! these changes before anything else. Single objects are converted as they are read: see `proto/wire/src/migration`.
//!
//! Before format 10 a service had no record of its releases, and before format 9 not even the number of the proven one.
//! Both are inferred from its tasks and from the history of its stack.

use skep_model::{
    Change, OperatorSettings, Redactable, Release, ReleaseCause, ReleaseState, Releases, RevisionOutcome,
    Service, ServiceSpec, Task, TaskState, Timestamp,
};
use skep_store::View;

use crate::rollout::release::{Judge, is_same_release, is_updating, runs_once};
use crate::rollout::update::Staleness;
use crate::rounds::reconciler::Plan;

/// Whether the state has anything to convert.
pub fn is_due(view: &View) -> bool {
    view.services().any(|service| lacks_releases(service))
}

/// The conversions that are left. They are independent, so they may be written in several transactions.
pub fn changes(view: &View) -> impl Iterator<Item = Change> {
    let old = view.services().filter(|service| lacks_releases(service));
    old.map(|service| Change::Update(with_releases(view, service).into()))
}

/// Releases are numbered from 1.
fn lacks_releases(service: &Service) -> bool {
    service.releases.wanted.number == 0
}

fn with_releases(view: &View, old: &Service) -> Service {
    let mut settings = OperatorSettings::of(&old.spec);
    let last = old.spec.stack().and_then(|stack| view.stack_revisions(stack).next_back());
    let recorded = last.and_then(|last| crate::recorded_spec(view, last.service(&old.spec.name)?));
    let replicas = recorded.map_or(settings.replicas, |spec| OperatorSettings::of(&spec).replicas);
    if settings.replicas == replicas {
        settings.replicas = None;
    }
    let releases =
        Releases { wanted: unjudged_release(view, old), replicas, settings, ..Releases::default() };
    let mut service =
        Service { proven: proven_version(view, old), releases: Box::new(releases), ..old.clone() };
    service.releases.wanted = judged_release(view, &service);
    add_awaited_releases(view, old, &mut service.releases);
    service
}

/// The spec version of the proven release; 0 if there is none.
fn proven_version(view: &View, service: &Service) -> u64 {
    if service.proven == 0 && service.spec.schedule.is_some() {
        return proven_version_of_job(view, service).unwrap_or(0);
    }
    if service.proven != 0 || service.spec.mode.is_job() || runs_once(view, service) {
        return service.proven;
    }
    // A first release was recorded as proven only when the next one came.
    if !is_updating(view, service) && service.awaited_steps().is_none() && has_succeeded(view, service) {
        return service.spec_version;
    }
    // The tasks that an update has not replaced are the evidence.
    let staleness = Staleness::new(view, service);
    let serves = |task: &Task| task.status.state == TaskState::Running && staleness.is_stale(task);
    let mut older = view
        .wanted_versions(service.id)
        .map(|(version, _)| version)
        .filter(|version| *version < service.spec_version);
    let running = older.find(|version| {
        view.wanted_tasks(service.id).any(|task| task.spec_version == *version && serves(task))
    });
    running.unwrap_or(0)
}

/// Whether the history says that its wanted release has worked.
fn has_succeeded(view: &View, service: &Service) -> bool {
    let Some(stack) = service.spec.stack() else { return false };
    let succeeded =
        view.stack_revisions(stack).filter(|revision| revision.outcome == RevisionOutcome::Succeeded);
    succeeded.filter_map(|revision| revision.service(&service.spec.name)).any(|recorded| {
        // The revision that has watched it may have left the history.
        (recorded.watched || view.task_counts(service.id).running > 0)
            && crate::recorded_spec(view, recorded)
                .is_some_and(|spec| spec.equals_apart_from_settings(&service.spec))
    })
}

/// Formats before 10 have no proven release for a scheduled job. It is that of the last deployment that has succeeded.
fn proven_version_of_job(view: &View, service: &Service) -> Option<u64> {
    let mut history = view.stack_revisions(service.spec.stack()?);
    let succeeded = history.rfind(|revision| {
        revision.cause.sets_whole_stack() && revision.outcome == RevisionOutcome::Succeeded
    })?;
    let recorded = succeeded.service(&service.spec.name).filter(|recorded| recorded.id == service.id)?;
    view.release(service.id, recorded.spec_version)?.spec.schedule.is_some().then_some(recorded.spec_version)
}

fn unjudged_release(view: &View, service: &Service) -> Release {
    let proven =
        view.release(service.id, service.proven).filter(|proven| proven.spec_version != service.spec_version);
    let cause = match proven {
        _ if service.update.as_ref().is_some_and(|update| update.state.is_rollback()) => {
            ReleaseCause::Rollback
        }
        Some(proven) if proven.spec.equals_apart_from_settings(&service.spec) => ReleaseCause::Restart,
        Some(proven) if is_same_release(view, &proven.spec, &service.spec) => ReleaseCause::Rotation,
        _ => ReleaseCause::Update,
    };
    Release { number: service.spec_version, cause, state: ReleaseState::RollingOut, ..Release::default() }
}

fn judged_release(view: &View, service: &Service) -> Release {
    let release = service.releases.wanted.clone();
    if service.proven == service.spec_version && !service.has_open_update() {
        return Release { state: ReleaseState::Proven, ..release };
    }
    // Every task that runs counts as having lasted.
    let judge = Judge { view, service, release: &release };
    let Some(verdict) = judge.verdict(Timestamp::from_nanos(u64::MAX), &mut Plan::default()) else {
        return release;
    };
    let state = release.state.after(verdict.event);
    // The planner proves it, once its tasks have really lasted.
    if state == ReleaseState::Proven && !runs_once(view, service) {
        return release;
    }
    Release { state, error: verdict.error, ..release }
}

/// Adds the releases whose states the revisions in progress will ask for.
fn add_awaited_releases(view: &View, service: &Service, releases: &mut Releases) {
    let Some(stack) = service.spec.stack() else { return };
    let open = view.stack_revisions(stack).filter(|revision| revision.outcome == RevisionOutcome::InProgress);
    for recorded in open.rev().filter_map(|revision| revision.service(&service.spec.name)) {
        let number = recorded.spec_version;
        let Some(stored) = view.release(service.id, number) else { continue };
        if releases.at(number).is_some() {
            continue;
        }
        let is_same = |other: &ServiceSpec| is_same_release(view, &stored.spec, other);
        let rollback = service.update.as_deref().filter(|update| update.state.is_rollback());
        let mut release = Release { number, state: ReleaseState::Superseded, ..Release::default() };
        if service.previous_spec.as_deref().is_some_and(is_same) && !is_same(&service.spec) {
            release.state = ReleaseState::Proven;
        } else if let Some(failure) = rollback.and_then(|update| update.first_failure.as_ref()) {
            release.state = ReleaseState::Failed;
            release.error = Redactable::of(&failure.error).after("its update was rolled back: ");
        } else if releases.earlier.is_empty() && is_same(&service.spec) {
            releases.wanted.number = number;
            continue;
        }
        releases.earlier.insert(0, release);
    }
}
