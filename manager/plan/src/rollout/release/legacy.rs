//! Reads the releases of a service that an older format has stored.
//!
//! Before format 10 a service has no record of its releases, and before format 9 not even the number of the proven one.
//! While older managers are members, the record is inferred each time. Nothing can be deferred then, and a migration
//! cannot be marked as finished. Once the format is raised, the planner stores the inferred record.

use std::borrow::Cow;

use skep_model::{
    Cluster, OperatorSettings, Redactable, Release, ReleaseCause, ReleaseState, Releases, RevisionOutcome,
    Service, ServiceSpec, Task, TaskState, Timestamp,
};
use skep_store::View;

use super::fallback::is_updating;
use super::judge::Judge;
use super::one_time::runs_once;
use super::rotations::is_same_release;
use crate::rollout::update::Staleness;
use crate::rounds::reconciler::Plan;

/// Whether all managers can store which release is proven.
pub fn records_proof(view: &View) -> bool {
    view.cluster().is_none_or(|cluster| cluster.format >= Cluster::FORMAT_PROVEN)
}

/// Whether all managers can store [`Releases`].
pub fn stores_releases(view: &View) -> bool {
    view.cluster().is_none_or(|cluster| cluster.format >= Cluster::FORMAT_RELEASE_STATES)
}

/// The record of a service's releases.
pub fn releases_of<'s>(view: &View, service: &'s Service) -> Cow<'s, Releases> {
    match &service.releases {
        Some(stored) => Cow::Borrowed(stored),
        None => Cow::Owned(infer(view, service)),
    }
}

/// The state of a service's wanted release.
pub fn release_state(view: &View, service: &Service) -> ReleaseState {
    match &service.releases {
        Some(stored) => stored.wanted.state,
        None => infer_wanted_release(view, service).state,
    }
}

pub(super) fn is_waiting(view: &View, service: &Service) -> bool {
    match &service.releases {
        Some(stored) => stored.wanted.state == ReleaseState::Waiting,
        None if service.proven == service.spec_version => false,
        None => Judge { view, service, release: &unjudged_release(view, service) }.is_blocked(),
    }
}

/// The spec version of the proven release; 0 if there is none.
pub(super) fn proven_version(view: &View, service: &Service) -> u64 {
    if service.proven == 0
        && service.releases.is_none()
        && service.spec.schedule.is_some()
        && stores_releases(view)
    {
        return proven_version_of_job(view, service).unwrap_or(0);
    }
    if service.proven != 0
        || service.releases.is_some()
        || service.spec.mode.is_job()
        || runs_once(view, service)
    {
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

fn infer(view: &View, service: &Service) -> Releases {
    let mut settings = OperatorSettings::of(&service.spec);
    let last = service.spec.stack().and_then(|stack| view.stack_revisions(stack).next_back());
    let recorded = last.and_then(|last| crate::recorded_spec(view, last.service(&service.spec.name)?));
    let replicas = recorded.map_or(settings.replicas, |spec| OperatorSettings::of(&spec).replicas);
    if settings.replicas == replicas {
        settings.replicas = None;
    }
    let mut releases =
        Releases { wanted: infer_wanted_release(view, service), replicas, settings, ..Releases::default() };
    add_awaited_releases(view, service, &mut releases);
    releases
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

fn infer_wanted_release(view: &View, service: &Service) -> Release {
    let release = unjudged_release(view, service);
    if proven_version(view, service) == service.spec_version && !service.has_open_update() {
        return Release { state: ReleaseState::Proven, ..release };
    }
    if service.spec.schedule.is_some() && !records_proof(view) && service.awaited_steps().is_none() {
        return Release { state: ReleaseState::Proven, ..release };
    }
    // Readers have no clock, so every task that runs counts as having lasted.
    let judge = Judge { view, service, release: &release };
    let Some(verdict) = judge.verdict(Timestamp::from_nanos(u64::MAX), &mut Plan::default()) else {
        return release;
    };
    let state = release.state.after(verdict.event);
    let planner_records_it = records_proof(view) && !runs_once(view, service);
    if state == ReleaseState::Proven && planner_records_it {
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
