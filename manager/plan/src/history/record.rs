//! Writes the records of a stack's revisions.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use skep_model::{
    AuditClass, Change, Cluster, Meta, ObjectKey, RecordedNetwork, RecordedService, Redactable,
    ReleasePolicy, RevisionCause, RevisionOutcome, Service, ServiceMode, ServiceSpec, StackRevision,
    Timestamp, limits,
};
use skep_store::{Scratch, View};

use super::outcome::{Progress, ended, has_unproven_release, progress, prunes, success};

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
}

/// Whether all managers can store the history, and the stack is not too large for it.
pub fn keeps_history(view: &View, name: &str) -> bool {
    view.cluster().is_none_or(|cluster| cluster.format >= Cluster::FORMAT_RELEASES)
        && view.stack_services(name).len() <= limits::RECORDED_SERVICES_MAX
}

/// The number of the stack's revision, counting a change of services that has no record yet; 0 for a new stack.
pub fn current_revision(view: &View, name: &str) -> u64 {
    match view.stack_revisions(name).next_back() {
        Some(last) => last.revision + u64::from(keeps_history(view, name) && !changed(view, last).is_empty()),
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
    if revision <= view.removed_revision(name) || !view.has_format(Cluster::FORMAT_IDENTITY) {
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

/// The changes that complete the history before a deployment or rollback. `view` is the state before it.
pub fn closed_history(view: &View, name: &str, now: Timestamp) -> Vec<Change> {
    let mut scratch = Scratch::new(view.clone());
    scratch.apply(service_changes(view, name, now));
    let view = scratch.view();
    for open in view.stack_revisions(name).filter(|record| record.outcome == RevisionOutcome::InProgress) {
        let (outcome, error) = match progress(&view, open, now) {
            Progress::Watched(_) if prunes(&view, open) || has_unproven_release(&view, open) => {
                (RevisionOutcome::Superseded, Redactable::default())
            }
            Progress::Done | Progress::Watched(_) => (success(&view, open), Redactable::default()),
            Progress::Failed(error) => (RevisionOutcome::Failed, error),
            Progress::Waiting(_) => (RevisionOutcome::Superseded, Redactable::default()),
        };
        scratch.apply([ended(open, outcome, error, now)]);
    }
    scratch.into_transaction().changes
}

/// The changes that record a deployment or rollback as this revision. `view` is the state after it.
pub fn record(view: &View, name: &str, revision: u64, new: NewRevision) -> Vec<Change> {
    let last = view.stack_revisions(name).next_back();
    let cut_short = view
        .stack_revisions(name)
        .filter(|it| it.outcome == RevisionOutcome::Superseded && it.ended_at == new.at);
    let unjudged: BTreeSet<&str> =
        cut_short.flat_map(|it| &it.services).filter(|it| it.watched).map(|it| it.name.as_str()).collect();
    let restored = view.stack_revision(name, new.restores);
    let mut record = snapshot(view, name, revision, new);
    for own in &mut record.services {
        // A rollback leaves a service as it was scaled by hand, and the next one must still know that.
        own.replicas = restored.and_then(|it| it.service(&own.name)).map_or(own.replicas, |it| it.replicas);
        let numbers = |it: &RecordedService| (it.id, it.spec_version, it.replicas);
        let is_same = last
            .and_then(|last| last.service(&own.name))
            .is_some_and(|before| numbers(before) == numbers(own));
        own.watched = !is_same || unjudged.contains(own.name.as_str());
        if record.cause == RevisionCause::Deployment {
            own.registry_login = view.service(own.id).map(|it| it.registry_login.clone()).unwrap_or_default();
        }
    }
    with_oldest_dropped(view, record, None)
}

/// The changes that record what was done to single services since the last revision.
pub(super) fn service_changes(view: &View, name: &str, now: Timestamp) -> Vec<Change> {
    let Some(last) = view.stack_revisions(name).next_back() else { return first_record(view, name, now) };
    let names = changed(view, last);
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
    let was_changed = |name: &str| last.service(name).is_some_and(|it| it.watched);
    let joined = Some(last).filter(|last| {
        last.cause == cause
            && last.outcome != RevisionOutcome::Succeeded
            && now.since(last.at) < limits::REVISION_JOINED_WITHIN
            && !names.iter().any(|name| was_changed(name))
    });
    let mut record =
        snapshot(view, name, last.revision + 1, NewRevision { cause, at: now, ..NewRevision::default() });
    for own in &mut record.services {
        own.replicas =
            own.replicas.and(last.service(&own.name).and_then(|before| before.replicas)).or(own.replicas);
        own.watched = names.contains(own.name.as_str()) || (joined.is_some() && was_changed(&own.name));
    }
    if cause == RevisionCause::ServiceChange {
        record.user = changed_by(view, name, &names, last.at);
    }
    with_oldest_dropped(view, record, joined)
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
    let mut own = recent.filter(|entry| entry.stack == stack);
    let found = own.find(|entry| match &versions {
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
    record.services.iter_mut().for_each(|own| own.watched = true);
    record.user = changed_by(view, name, &record.services.iter().map(|own| own.name.as_str()).collect(), now);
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
fn changed<'a>(view: &'a View, last: &'a StackRevision) -> BTreeSet<&'a str> {
    let now: BTreeMap<&str, &Arc<Service>> =
        released_services(view, &last.name).into_iter().map(|it| (it.spec.name.as_str(), it)).collect();
    let gone = last.services.iter().map(|it| it.name.as_str()).filter(|name| !now.contains_key(name));
    let other =
        now.iter().filter(|(name, it)| last.service(name).is_none_or(|before| differs(view, before, it)));
    gone.chain(other.map(|(name, _)| *name)).collect()
}

/// The spec with its schedule suspended, or not, like the other's. That is a job's way of being scaled.
pub(super) fn suspended_like(mut spec: ServiceSpec, other: &ServiceSpec) -> ServiceSpec {
    let is_scheduled =
        spec.schedule.is_some() && other.schedule.is_some() && spec.mode.word() == other.mode.word();
    if is_scheduled && spec.mode.is_suspended_job() != other.mode.is_suspended_job() {
        spec.mode = other.mode;
    }
    spec
}

/// Scaling and restarts are no part of the history.
fn differs(view: &View, recorded: &RecordedService, service: &Service) -> bool {
    (recorded.id, recorded.spec_version) != (service.id, service.spec_version)
        && recorded_spec(view, recorded)
            .is_none_or(|spec| !suspended_like(spec, &service.spec).is_same_release(&service.spec))
}

fn snapshot(view: &View, name: &str, revision: u64, new: NewRevision) -> StackRevision {
    let mut services = released_services(view, name);
    services.sort_by(|one, other| one.spec.name.cmp(&other.spec.name));
    let used = services.iter().flat_map(|it| &it.spec.task.networks).filter_map(|it| it.target.id());
    let own =
        view.stack_networks(name).into_iter().filter(|network| !network.removing).map(|network| network.id);
    let networks = used.chain(own).collect::<BTreeSet<_>>().into_iter().filter_map(|id| view.network(id));
    let recorded = |service: &&Arc<Service>| RecordedService {
        name: service.spec.name.clone(),
        id: service.id,
        spec_version: service.spec_version,
        replicas: service.spec.mode.replicas().filter(|_| !service.spec.mode.is_job()),
        registry_login: Default::default(),
        watched: false,
    };
    let NewRevision { cause, restores, message, policy, at } = new;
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
        services: services.iter().map(recorded).collect(),
        networks: networks.map(|it| RecordedNetwork { id: it.id, spec: it.spec.clone() }).collect(),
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
            (cause, _) if !cause.is_whole() => Self::ServiceChange,
            (RevisionCause::AutomaticRollback, _) => Self::FailedAttempt,
            (_, RevisionOutcome::Succeeded | RevisionOutcome::InProgress) => Self::Release,
            _ => Self::FailedAttempt,
        }
    }
}

/// The last revision that has succeeded always stays. So does a failed attempt that changes of single services build on: without
/// it, they would seem to have worked.
fn with_oldest_dropped(
    view: &View,
    new: StackRevision,
    replaced: Option<&Arc<StackRevision>>,
) -> Vec<Change> {
    let all = || {
        view.stack_revisions(&new.name)
            .rev()
            .filter(|it| replaced.is_none_or(|replaced| replaced.revision != it.revision))
    };
    let is_basis = |record: &StackRevision| {
        let next = view.stack_revisions(&new.name).find(|it| it.revision > record.revision);
        RevisionClass::of(record) == RevisionClass::FailedAttempt
            && next.is_some_and(|next| !next.cause.is_whole())
    };
    let good = all().find(|it| it.outcome == RevisionOutcome::Succeeded).map(|it| it.revision);
    let oldest =
        |class| all().filter(move |it| RevisionClass::of(it) == class).skip(limits::STACK_REVISIONS_KEPT);
    let classes = if new.cause.is_whole() {
        &[RevisionClass::Release, RevisionClass::FailedAttempt][..]
    } else {
        &[RevisionClass::ServiceChange]
    };
    let dropped =
        classes.iter().copied().flat_map(oldest).filter(|it| Some(it.revision) != good && !is_basis(it));
    let mut changes: Vec<Change> = dropped.chain(replaced).map(|it| removal(it)).collect();
    changes.push(Change::Create(new.into()));
    changes
}

pub(super) fn removal(record: &StackRevision) -> Change {
    Change::Remove {
        key: ObjectKey::StackRevision((record.stack, record.revision)),
        version: record.meta.version,
    }
}
