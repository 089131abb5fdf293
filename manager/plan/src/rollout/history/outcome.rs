//! Reads the outcome of a stack's revision from the states of its releases.

use std::sync::Arc;

use skep_model::{
    Change, RecordedService, Redactable, ReleaseCause, ReleaseState, RevisionCause, RevisionOutcome, Service,
    ServiceMode, StackRevision, Task, TaskState, Timestamp,
};
use skep_store::View;

use crate::rollout::release::{follows_rollback, is_same_release};

/// How far a revision, or one of its services, has come. The largest one decides.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Progress {
    Done,
    /// With the name of a service that is not ready.
    Waiting(String),
    Superseded,
    Failed(Redactable),
}

/// How far the revision has come: as far as the worst of the services that it has changed.
pub(super) fn progress(view: &View, record: &StackRevision) -> Progress {
    let watched = record.services.iter().filter(|recorded| recorded.watched);
    let mut of_services: Vec<Progress> = watched.map(|recorded| of_service(view, record, recorded)).collect();
    // If somebody changes one service meanwhile, the others are still rolled back when they fail.
    let is_latest = !view
        .stack_revisions(&record.name)
        .any(|revision| revision.cause.sets_whole_stack() && revision.revision > record.revision);
    // But after its rollback, those that depend on it would wait forever.
    let is_rolled_back = || {
        let mut changed = record
            .services
            .iter()
            .filter(|recorded| recorded.watched)
            .filter_map(|recorded| view.service(recorded.id));
        changed.any(|service| follows_rollback(service))
    };
    if record.policy.rolls_back
        && is_latest
        && !is_rolled_back()
        && of_services.iter().any(|progress| matches!(progress, Progress::Waiting(_)))
    {
        of_services.retain(|progress| *progress != Progress::Superseded);
    }
    of_services.into_iter().max().unwrap_or(Progress::Done)
}

fn of_service(view: &View, record: &StackRevision, recorded: &RecordedService) -> Progress {
    let Some(service) = view.service(recorded.id) else { return Progress::Superseded };
    let releases = &service.releases;
    let Some(release) = releases.at(recorded.spec_version) else { return Progress::Superseded };
    let is_wanted = release.number == releases.wanted.number;
    match release.state {
        ReleaseState::Failed => {
            Progress::Failed(release.error.after(&format!("service {}: ", recorded.name)))
        }
        ReleaseState::Superseded => Progress::Superseded,
        _ if service.pruned.is_some() || (!is_wanted && releases.wanted.cause == ReleaseCause::Rollback) => {
            Progress::Superseded
        }
        ReleaseState::Proven if is_wanted && awaits_replicas(view, service) => {
            Progress::Waiting(recorded.name.clone())
        }
        state if is_success(state, record, recorded) => Progress::Done,
        _ => Progress::Waiting(recorded.name.clone()),
    }
}

/// Whether the first task of a slot has yet to run. An update does not wait for the slots that were added beside it.
fn awaits_replicas(view: &View, service: &Service) -> bool {
    let ServiceMode::Replicated { replicas } = service.spec.mode else { return false };
    let is_coming = |task: &Arc<Task>| task.status.state < TaskState::Running && task.restarts.is_none();
    u64::from(view.task_counts(service.id).running) < replicas && view.wanted_tasks(service.id).any(is_coming)
}

/// Whether it has succeeded, or all its releases were proven after it had failed, as by `skep stack resume`.
pub(super) fn is_in_effect(view: &View, record: &StackRevision) -> bool {
    let has_passed = |recorded: &RecordedService| {
        view.service(recorded.id)
            .is_some_and(|service| is_success(service.releases.wanted.state, record, recorded))
    };
    let is_deployed = |recorded: &RecordedService| {
        let specs = view.release(recorded.id, recorded.spec_version).zip(view.service(recorded.id));
        // A rotation that was taken back is the same release, but has not worked.
        specs.is_some_and(|(deployed, service)| {
            let has_its_secrets = deployed
                .spec
                .secrets()
                .zip(service.spec.secrets())
                .all(|(then, now)| now.version >= then.version);
            has_its_secrets
                && service.pruned.is_none()
                && is_same_release(view, &deployed.spec, &service.spec)
        })
    };
    let watched = || record.services.iter().filter(|recorded| recorded.watched);
    match record.outcome {
        RevisionOutcome::Succeeded => true,
        RevisionOutcome::InProgress => false,
        _ => watched().all(has_passed) && watched().all(is_deployed),
    }
}

/// Whether a release in this state is all that the revision has asked for.
fn is_success(state: ReleaseState, record: &StackRevision, recorded: &RecordedService) -> bool {
    match state {
        ReleaseState::Proven => true,
        // A stop proves nothing.
        ReleaseState::Idle => {
            record.cause != RevisionCause::Deployment || recorded.replicas.unwrap_or(0) == 0
        }
        ReleaseState::Unhealthy => record.accepts_unhealthy,
        _ => false,
    }
}

/// The outcome of the last deployment or rollback that has changed the service; none if its stack has no history.
pub(crate) fn deployment_outcome(view: &View, service: &Service) -> Option<RevisionOutcome> {
    let record = view.stack_revisions(service.spec.stack()?).rfind(|record| {
        record.cause.sets_whole_stack()
            && record.service(&service.spec.name).is_some_and(|recorded| recorded.watched)
    })?;
    Some(record.outcome)
}

/// The change that gives a record its outcome.
pub(super) fn end_revision(
    record: &StackRevision,
    outcome: RevisionOutcome,
    error: Redactable,
    now: Timestamp,
) -> Change {
    Change::Update(StackRevision { outcome, error, ended_at: now, ..record.clone() }.into())
}
