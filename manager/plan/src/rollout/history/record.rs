//! Writes the records of a stack's revisions.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use skep_model::{
    AuditClass, Change, Meta, ObjectKey, RecordedNetwork, RecordedService, Redactable, ReleaseCause,
    ReleasePolicy, RevisionCause, RevisionOutcome, Service, ServiceMode, ServiceSpec, StackRevision,
    Timestamp, limits,
};
use skep_store::{Scratch, View};

use super::outcome::{Progress, end_revision, is_in_effect, progress};

/// How far back in the audit log the user of a change is looked for. It is recorded at once.
const ENTRIES_SEARCHED: usize = 256;

/// What is said about a new revision.
#[derive(Clone, Debug, Default)]
pub struct NewRevision {
    pub cause: RevisionCause,
    /// The revision that a rollback returns to.
    pub restores: u64,
    pub message: String,
    pub policy: ReleasePolicy,
    pub at: Timestamp,
    /// See [`StackRevision::accepts_unhealthy`].
    pub accepts_unhealthy: bool,
    /// The stack's services that the deployment does not name. Its outcome does not depend on them.
    pub left_out: Vec<String>,
}

/// Whether the stack is small enough to have a history.
pub fn keeps_history(view: &View, name: &str) -> bool {
    view.stack_services(name).len() <= limits::RECORDED_SERVICES_MAX
}

/// The number of the stack's revision, counting a change of services that has no record yet; 0 for a new stack.
pub fn current_revision(view: &View, name: &str) -> u64 {
    match view.stack_revisions(name).next_back() {
        Some(last) => {
            last.revision + u64::from(keeps_history(view, name) && !changed_services(view, last).is_empty())
        }
        None => match view.stack_named(name) {
            Some(stack) => stack.revision,
            None if is_new(view, name) => view.removed_revision(name) + 1,
            None => 0,
        },
    }
}

/// The change that keeps the number of a stack's last revision when the stack is removed, so that no number is used twice.
pub fn kept_revision(view: &View, name: &str) -> Option<Change> {
    let revision = current_revision(view, name);
    if revision <= view.removed_revision(name) {
        return None;
    }
    let mut access = view.access_of(name);
    access.removed_revision = revision;
    Some(match view.stack_access(name) {
        Some(_) => Change::Update(access.into()),
        None => Change::Create(access.into()),
    })
}

/// A service's spec in a revision.
pub fn recorded_spec(view: &View, service: &RecordedService) -> Option<ServiceSpec> {
    let mut spec = ServiceSpec::clone(&view.release(service.id, service.spec_version)?.spec);
    spec.mode = service.replicas.map_or(spec.mode, |replicas| ServiceMode::Replicated { replicas });
    Some(spec)
}

/// The changes that record a deployment or rollback as this revision. `view` is the state after it.
pub fn record(view: &View, name: &str, revision: u64, new: NewRevision) -> Vec<Change> {
    let last = view.stack_revisions(name).next_back();
    let left_out = new.left_out.clone();
    let restored = view.stack_revision(name, new.restores);
    let mut record = snapshot(view, name, revision, new);
    for recorded in &mut record.services {
        // A rollback leaves a service as it was scaled by hand, and the next one must still know that.
        if let Some(earlier) = restored.and_then(|revision| revision.service(&recorded.name)) {
            recorded.replicas = earlier.replicas;
        }
        let numbers = |recorded: &RecordedService| (recorded.id, recorded.spec_version, recorded.replicas);
        let is_same = last
            .and_then(|last| last.service(&recorded.name))
            .is_some_and(|before| numbers(before) == numbers(recorded));
        let is_open = view.service(recorded.id).is_some_and(|service| {
            let releases = &service.releases;
            releases.wanted.state.is_open() || releases.deferred.is_some()
        });
        recorded.watched = (!is_same || is_open) && !left_out.contains(&recorded.name);
        if record.cause == RevisionCause::Deployment {
            recorded.registry_login =
                view.service(recorded.id).map(|service| service.registry_login.clone()).unwrap_or_default();
        }
    }
    // An earlier revision that is still waiting for the same releases goes on, unless this one takes it back.
    let mut changes = Vec::new();
    for open in view.stack_revisions(name).filter(|revision| revision.outcome == RevisionOutcome::InProgress)
    {
        let (outcome, error) = match progress(view, open) {
            Progress::Failed(error) => (RevisionOutcome::Failed, error),
            Progress::Superseded => (RevisionOutcome::Superseded, Redactable::default()),
            _ if record.cause != RevisionCause::Deployment => {
                (RevisionOutcome::Superseded, Redactable::default())
            }
            Progress::Done | Progress::Waiting(_) => continue,
        };
        changes.push(end_revision(open, outcome, error, record.at));
    }
    let mut closed = Scratch::new(view.clone());
    closed.apply(changes);
    closed.apply(with_oldest_dropped(&closed.view(), record, None));
    closed.into_transaction().changes
}

/// The changes that record what was done to single services since the last revision.
pub fn service_changes(view: &View, name: &str, now: Timestamp) -> Vec<Change> {
    let Some(last) = view.stack_revisions(name).next_back() else { return first_record(view, name, now) };
    let names = changed_services(view, last);
    if names.is_empty() || !keeps_history(view, name) {
        return Vec::new();
    }
    let has_failed = |name: &&str| {
        let update = view.service_named(name).and_then(|service| service.update.as_ref());
        update.is_some_and(|update| update.state.is_rollback() && update.first_failure.is_some())
    };
    let cause = if names.iter().all(has_failed) {
        RevisionCause::ServiceRollback
    } else {
        RevisionCause::ServiceChange
    };
    let was_changed = |name: &str| last.service(name).is_some_and(|recorded| recorded.watched);
    // Docker's client deploys a stack service by service. Changes in quick succession therefore make one revision.
    let joins_last = last.cause == cause
        && last.outcome != RevisionOutcome::Succeeded
        && now.since(last.at) < limits::REVISION_JOINED_WITHIN
        && !names.iter().any(|name| was_changed(name));
    let mut record =
        snapshot(view, name, last.revision + 1, NewRevision { cause, at: now, ..NewRevision::default() });
    for recorded in &mut record.services {
        // Scaling is no part of the history, so the number stays that of the last revision.
        let deployed_replicas = last.service(&recorded.name).and_then(|before| before.replicas);
        if recorded.replicas.is_some() && deployed_replicas.is_some() {
            recorded.replicas = deployed_replicas;
        }
        let releases = view.service(recorded.id).map(|service| &service.releases);
        let has_same_release =
            releases.zip(last.service(&recorded.name)).is_some_and(|(releases, before)| {
                before.id == recorded.id && releases.wanted.number <= before.spec_version
            });
        // A rotation does not succeed or fail with a deployment beside it. It does with a rollback or rotation that it joins,
        // and with a release that has taken over the data, because no other one runs there.
        let joins_release = releases.map(|releases| &releases.wanted).is_some_and(|wanted| {
            wanted.state.is_open()
                && (wanted.cause != ReleaseCause::Update || !wanted.opened_slots.is_empty())
        });
        let is_changed = names.contains(recorded.name.as_str());
        let is_released = (is_changed && !has_same_release) || (joins_last && was_changed(&recorded.name));
        recorded.watched = is_released || (is_changed && joins_release);
        recorded.rolled_back =
            is_released && releases.is_some_and(|releases| releases.wanted.cause == ReleaseCause::Rollback);
    }
    if cause == RevisionCause::ServiceChange {
        record.user = changed_by(view, name, &names, last.at);
    }
    with_oldest_dropped(view, record, joins_last.then_some(last))
}

/// The changes that record the success of a revision on a later attempt, as after `skep stack resume`. Without that,
/// rollbacks would skip the version that serves.
pub(super) fn successful_retry(view: &View, name: &str, now: Timestamp) -> Vec<Change> {
    let Some(failed) = recovered(view, name) else { return Vec::new() };
    if !keeps_history(view, name) {
        return Vec::new();
    }
    let StackRevision { cause, restores, accepts_unhealthy, .. } = **failed;
    let message = format!("revision {} has worked on a later attempt", failed.revision);
    let new = NewRevision { cause, restores, message, at: now, accepts_unhealthy, ..NewRevision::default() };
    let mut record = snapshot(view, name, current_revision(view, name) + 1, new);
    for recorded in &mut record.services {
        recorded.watched = failed.service(&recorded.name).is_some_and(|earlier| earlier.watched);
    }
    with_oldest_dropped(view, record, None)
}

/// The stack's last deployment or last change, if it did not succeed but all its releases are proven by now.
pub(super) fn recovered<'v>(view: &'v View, name: &str) -> Option<&'v Arc<StackRevision>> {
    let whole = view.stack_revisions(name).rfind(|revision| revision.cause.sets_whole_stack());
    whole.into_iter().chain(view.stack_revisions(name).next_back()).find(|revision| {
        matches!(revision.outcome, RevisionOutcome::Failed | RevisionOutcome::Superseded)
            && is_in_effect(view, revision)
    })
}

/// Who has changed these services. A spec has the version of the audit entry that was written with it; for a service
/// that was removed, the stack's latest entry counts.
fn changed_by(view: &View, stack: &str, services: &BTreeSet<&str>, since: Timestamp) -> String {
    let written = |name: &&str| {
        let service = view.service_named(name)?;
        Some(view.release(service.id, service.spec_version)?.meta.version)
    };
    let versions: Option<BTreeSet<u64>> = services.iter().map(written).collect();
    let recent = view.audit(AuditClass::Change).rev().take(ENTRIES_SEARCHED);
    let mut entries = recent.filter(|entry| entry.stack == stack);
    let found = entries.find(|entry| match &versions {
        Some(versions) => versions.contains(&entry.meta.version),
        None => entry.meta.created_at >= since,
    });
    found.map(|entry| entry.user.clone()).unwrap_or_default()
}

/// Whether the service differs from the last revision of its stack.
pub(super) fn is_unrecorded(view: &View, stack: &str, service: &Service) -> bool {
    let recorded = view.stack_revisions(stack).next_back().and_then(|last| last.service(&service.spec.name));
    recorded.is_none_or(|recorded| differs(view, recorded, service))
}

/// The record of a stack that Docker's client has made, or a version without history.
fn first_record(view: &View, name: &str, now: Timestamp) -> Vec<Change> {
    if !is_new(view, name) {
        return Vec::new();
    }
    let new = match view.stack_named(name) {
        Some(stack) => NewRevision { at: stack.meta.updated_at, ..NewRevision::default() },
        None => NewRevision { cause: RevisionCause::ServiceChange, at: now, ..NewRevision::default() },
    };
    let mut record = snapshot(view, name, current_revision(view, name), new);
    for recorded in &mut record.services {
        recorded.watched = true;
    }
    record.user =
        changed_by(view, name, &record.services.iter().map(|recorded| recorded.name.as_str()).collect(), now);
    vec![Change::Create(record.into())]
}

fn is_new(view: &View, name: &str) -> bool {
    !view.stack_services(name).is_empty() && keeps_history(view, name)
}

/// The stack's services without those that wait to be pruned.
pub(super) fn released_services<'v>(view: &'v View, name: &str) -> Vec<&'v Arc<Service>> {
    view.stack_services(name).into_iter().filter(|service| service.pruned.is_none()).collect()
}

/// The names of the services that were added, changed or removed since this record.
fn changed_services<'a>(view: &'a View, last: &'a StackRevision) -> BTreeSet<&'a str> {
    let now: BTreeMap<&str, &Arc<Service>> = released_services(view, &last.name)
        .into_iter()
        .map(|service| (service.spec.name.as_str(), service))
        .collect();
    let gone =
        last.services.iter().map(|recorded| recorded.name.as_str()).filter(|name| !now.contains_key(name));
    let other = now
        .iter()
        .filter(|(name, service)| last.service(name).is_none_or(|before| differs(view, before, service)));
    gone.chain(other.map(|(name, _)| *name)).collect()
}

/// Whether the service has another spec than was recorded. Scaling and restarts do not count: they are no part of the
/// history.
fn differs(view: &View, recorded: &RecordedService, service: &Service) -> bool {
    (recorded.id, recorded.spec_version) != (service.id, service.spec_version)
        && recorded_spec(view, recorded).is_none_or(|spec| !spec.equals_apart_from_settings(&service.spec))
}

/// A new revision with the stack's services and networks as they are now. The caller marks the services whose outcome it
/// awaits.
fn snapshot(view: &View, name: &str, revision: u64, new: NewRevision) -> StackRevision {
    let mut services = released_services(view, name);
    services.sort_by(|one, other| one.spec.name.cmp(&other.spec.name));
    let used = services
        .iter()
        .flat_map(|service| &service.spec.task.networks)
        .filter_map(|attachment| attachment.target.id());
    let of_stack =
        view.stack_networks(name).into_iter().filter(|network| !network.removing).map(|network| network.id);
    let networks =
        used.chain(of_stack).collect::<BTreeSet<_>>().into_iter().filter_map(|id| view.network(id));
    let recorded = |service: &&Arc<Service>| RecordedService {
        name: service.spec.name.clone(),
        id: service.id,
        spec_version: service.spec_version,
        replicas: if service.spec.mode.is_job() { None } else { service.releases.replicas },
        registry_login: Default::default(),
        watched: false,
        rolled_back: false,
    };
    let NewRevision { cause, restores, message, policy, at, accepts_unhealthy, .. } = new;
    StackRevision {
        stack: StackRevision::id_of(name),
        revision,
        meta: Meta::default(),
        name: name.to_owned(),
        at,
        cause,
        restores,
        message,
        user: String::new(),
        policy,
        accepts_unhealthy,
        services: services.iter().map(recorded).collect(),
        networks: networks
            .map(|network| RecordedNetwork { id: network.id, spec: network.spec.clone() })
            .collect(),
        outcome: RevisionOutcome::InProgress,
        error: Redactable::default(),
        ended_at: Timestamp::NEVER,
    }
}

/// The kinds of revisions. Each is counted apart, so that only releases push releases out of the history.
#[derive(Clone, Copy, PartialEq, Eq)]
enum RevisionClass {
    Release,
    /// With the rollback that has followed it.
    FailedAttempt,
    ServiceChange,
}

impl RevisionClass {
    fn of(record: &StackRevision) -> Self {
        match (record.cause, record.outcome) {
            (cause, _) if !cause.sets_whole_stack() => Self::ServiceChange,
            (RevisionCause::AutomaticRollback, _) => Self::FailedAttempt,
            (_, RevisionOutcome::Succeeded | RevisionOutcome::InProgress) => Self::Release,
            _ => Self::FailedAttempt,
        }
    }
}

/// The changes that store a revision, and delete `replaced` and those beyond the limit. The last revision that has
/// succeeded always stays. So does a failed attempt that changes of single services build on: without it, they would seem
/// to have worked.
fn with_oldest_dropped(
    view: &View,
    new: StackRevision,
    replaced: Option<&Arc<StackRevision>>,
) -> Vec<Change> {
    let all = || {
        view.stack_revisions(&new.name)
            .rev()
            .filter(|revision| replaced.is_none_or(|replaced| replaced.revision != revision.revision))
    };
    let is_basis = |record: &StackRevision| {
        let next = view.stack_revisions(&new.name).find(|revision| revision.revision > record.revision);
        RevisionClass::of(record) == RevisionClass::FailedAttempt
            && next.is_some_and(|next| !next.cause.sets_whole_stack())
    };
    let good = all()
        .find(|revision| revision.outcome == RevisionOutcome::Succeeded)
        .map(|revision| revision.revision);
    let oldest = |class| {
        all().filter(move |revision| RevisionClass::of(revision) == class).skip(limits::STACK_REVISIONS_KEPT)
    };
    let classes = if new.cause.sets_whole_stack() {
        &[RevisionClass::Release, RevisionClass::FailedAttempt][..]
    } else {
        &[RevisionClass::ServiceChange]
    };
    let dropped = classes
        .iter()
        .copied()
        .flat_map(oldest)
        .filter(|revision| Some(revision.revision) != good && !is_basis(revision));
    let mut changes: Vec<Change> =
        dropped.chain(replaced).map(|revision| remove_revision(revision)).collect();
    changes.push(Change::Create(new.into()));
    changes
}

pub(super) fn remove_revision(record: &StackRevision) -> Change {
    Change::Remove {
        key: ObjectKey::StackRevision((record.stack, record.revision)),
        version: record.meta.version,
    }
}
