//! Chooses the revision to which a stack is rolled back if nobody names one.

use std::slice;
use std::sync::Arc;

use skep_model::{
    RecordedService, Release, ReleaseCause, ReleaseState, RevisionCause, RevisionOutcome, Service,
    StackRevision,
};
use skep_store::View;

use super::record::recorded_spec;
use crate::rollout::release::{
    RollbackOptions, follows_rollback, is_same_release, keep_restrictions, keep_rotations,
};

/// The last revision that has worked, differs from what is deployed, and has nothing that a rollback has left. So a second
/// rollback goes further back, and never returns to the broken version. The history must be up to date.
pub fn default_target<'v>(
    view: &'v View,
    name: &str,
    options: RollbackOptions,
) -> Option<&'v Arc<StackRevision>> {
    let current = view.stack_revisions(name).next_back()?.revision;
    let target =
        candidates(view, name, current).find(|revision| !is_current_release(view, revision, options))?;
    Some(original(view, target))
}

/// The revision to which the failure of revision `before` returns.
pub fn last_good<'v>(view: &'v View, name: &str, before: u64) -> Option<&'v Arc<StackRevision>> {
    candidates(view, name, before).next()
}

/// The revisions before this one that a rollback may return to, newest first: those that have worked, and that no
/// rollback has left. If none has been proven, those count that have not failed.
fn candidates<'v>(
    view: &'v View,
    name: &str,
    before: u64,
) -> impl Iterator<Item = &'v Arc<StackRevision>> + use<'v> {
    let is_earlier = |revision: &&Arc<StackRevision>| {
        revision.revision < before
            && !revision.services.is_empty()
            && revision.cause != RevisionCause::ServiceRollback
    };
    let earlier: Vec<_> = view.stack_revisions(name).rev().filter(is_earlier).collect();
    let has_proven = earlier.iter().any(|revision| is_proven(view, revision));
    earlier.into_iter().filter(move |revision| {
        let has_worked = if has_proven { is_proven(view, revision) } else { may_have_worked(view, revision) };
        has_worked && !was_left(view, revision)
    })
}

fn may_have_worked(view: &View, record: &StackRevision) -> bool {
    let has_failed = matches!(record.outcome, RevisionOutcome::Failed | RevisionOutcome::RolledBack);
    // A service that has a good release does not leave it for one that was never seen to work.
    let is_best_known = |recorded: &RecordedService| {
        view.service(recorded.id)
            .is_none_or(|service| service.proven == 0 || has_served(view, service, recorded))
    };
    // A change of one service during a release may mix two of them.
    !has_failed
        && record.services.iter().all(is_best_known)
        && (record.cause.sets_whole_stack()
            || basis(view, record).is_none_or(|revision| revision.outcome == RevisionOutcome::Succeeded))
}

fn has_served(view: &View, service: &Service, recorded: &RecordedService) -> bool {
    let release = service.releases.at(recorded.spec_version);
    let Some(stored) = view.release(recorded.id, recorded.spec_version) else { return false };
    let proven = view.release(service.id, service.proven).map(|release| &release.spec);
    release.is_none_or(|release| release.state == ReleaseState::Proven)
        || proven
            .into_iter()
            .chain(&service.previous_spec)
            .any(|spec| is_same_release(view, spec, &stored.spec))
}

/// Whether all its services have worked. A change of one service says nothing about the others.
pub(super) fn is_proven(view: &View, record: &StackRevision) -> bool {
    let has_worked = |recorded: &RecordedService| {
        let release =
            view.service(recorded.id).and_then(|service| service.releases.at(recorded.spec_version));
        let is_doubtful = |release: &Release| {
            release.cause == ReleaseCause::Update
                && !matches!(
                    release.state,
                    ReleaseState::Proven | ReleaseState::Idle | ReleaseState::Unhealthy
                )
        };
        recorded.watched || !release.is_some_and(is_doubtful)
    };
    let has_succeeded = |revision: &StackRevision| revision.outcome == RevisionOutcome::Succeeded;
    // A rollback that was interrupted still leads the other services to what has worked.
    let is_interrupted_rollback = |revision: &StackRevision| {
        revision.cause != RevisionCause::Deployment && revision.outcome == RevisionOutcome::Superseded
    };
    has_succeeded(record)
        && basis(view, record)
            .is_none_or(|revision| has_succeeded(revision) || is_interrupted_rollback(revision))
        && record.services.iter().all(has_worked)
}

/// The deployment or rollback that a revision is, or builds on.
fn basis<'v>(view: &'v View, record: &StackRevision) -> Option<&'v Arc<StackRevision>> {
    view.stack_revisions(&record.name)
        .rfind(|revision| revision.cause.sets_whole_stack() && revision.revision <= record.revision)
}

/// Whether a user's later rollback has taken one of its services away from the release that it has here.
fn was_left(view: &View, record: &StackRevision) -> bool {
    let since: Vec<_> =
        view.stack_revisions(&record.name).filter(|revision| revision.revision >= record.revision).collect();
    since.iter().zip(since.iter().skip(1)).any(|(from, to)| {
        let is_stack_rollback = to.cause == RevisionCause::Rollback;
        let has_left = |recorded: &RecordedService| {
            let has_it = |revision: &StackRevision| {
                revision.service(&recorded.name).is_some_and(|other| is_same(view, recorded, other))
            };
            let is_rollback =
                is_stack_rollback || to.service(&recorded.name).is_some_and(|other| other.rolled_back);
            is_rollback && has_it(from) && !has_it(to)
        };
        // The rollback of a stack leaves all revisions after its target.
        (is_stack_rollback && to.restores < record.revision) || record.services.iter().any(has_left)
    })
}

/// Whether a later revision has the same release, apart from the restrictions and backups that a rollback may have added.
fn is_same(view: &View, earlier: &RecordedService, later: &RecordedService) -> bool {
    if (earlier.id, earlier.spec_version) == (later.id, later.spec_version) {
        return true;
    }
    let Some((mut earlier, later)) = recorded_spec(view, earlier).zip(recorded_spec(view, later)) else {
        return false;
    };
    keep_restrictions(&[&later], slice::from_mut(&mut earlier));
    is_same_release(view, &earlier.with_data_protection_of(&later), &later)
}

/// The revision that an automatic rollback has restored; any other is its own.
pub fn original<'v>(view: &'v View, record: &'v Arc<StackRevision>) -> &'v Arc<StackRevision> {
    let is_repeat = record.cause == RevisionCause::AutomaticRollback && record.restores < record.revision;
    match view.stack_revision(&record.name, record.restores) {
        Some(restored) if is_repeat => original(view, restored),
        _ => record,
    }
}

/// Whether the stack is where a rollback to this revision would take it.
fn is_current_release(view: &View, record: &StackRevision, options: RollbackOptions) -> bool {
    let Some(last) = view.stack_revisions(&record.name).next_back() else { return false };
    // Whatever that rollback has kept, such as another service's restriction, the next one would keep too.
    if last.cause == RevisionCause::Rollback
        && last.restores == record.revision
        && options == RollbackOptions::default()
    {
        return true;
    }
    let is_deployed = |recorded: &RecordedService| {
        let Some((spec, service)) = recorded_spec(view, recorded).zip(view.service_named(&recorded.name))
        else {
            return false;
        };
        let mut spec = if options.restore_secrets { spec } else { keep_rotations(view, service, spec) };
        // If a restriction was deployed on its own, nobody can tell whether a rollback means that or the release before.
        if follows_rollback(service) && !options.lift_restrictions {
            keep_restrictions(&[&service.spec], slice::from_mut(&mut spec));
        }
        let spec = spec.with_data_protection_of(&service.spec);
        last.service(&recorded.name).is_some_and(|other| other.replicas == recorded.replicas)
            && spec.equals_apart_from_settings(&service.spec)
    };
    view.stack_services(&record.name).len() == record.services.len()
        && record.services.iter().all(is_deployed)
}
