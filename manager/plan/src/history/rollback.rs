//! Returns a whole stack to one of its revisions, in one transaction.

use std::collections::BTreeMap;
use std::sync::Arc;

use skep_model::{
    Change, ContentObject, ContentReference, Network, NetworkId, NetworkTarget, ObjectKey, RecordedNetwork,
    RecordedService, RevisionCause, RevisionOutcome, STACK_LABEL, STOPPED_LABEL, SUSPENDED_LABEL, Service,
    ServiceId, ServiceSpec, StackRevision, limits, validate_no_overlap,
};
use skep_store::{Scratch, View};

use super::record::{NewRevision, closed_history, current_revision, record, recorded_spec, suspended_like};
use crate::new_task::derived;
use crate::obstacles::taken_port;
use crate::release::{Transition, with_rotated_configs, with_rotated_secrets};

/// What a rollback does.
#[derive(Clone, Debug, Default)]
pub struct RolledBack {
    pub changes: Vec<Change>,
    /// The new revision, or the current one if nothing changes.
    pub revision: u64,
    /// What it cannot bring back.
    pub warnings: Vec<String>,
}

/// The revision before this one to which a rollback returns: the last proven one, or else the last that has not failed.
pub fn last_good<'v>(view: &'v View, name: &str, before: u64) -> Option<&'v Arc<StackRevision>> {
    let earlier = || {
        let all =
            view.stack_revisions(name).rev().filter(|it| it.revision < before && !it.services.is_empty());
        all.filter(|it| it.cause != RevisionCause::ServiceRollback)
    };
    let has_failed =
        |it: &StackRevision| matches!(it.outcome, RevisionOutcome::Failed | RevisionOutcome::RolledBack);
    // A change of one service during a release may mix two of them.
    let is_open = |it: &&Arc<StackRevision>| {
        !has_failed(it)
            && (it.cause.is_whole()
                || basis(view, it).is_none_or(|it| it.outcome == RevisionOutcome::Succeeded))
    };
    earlier().find(|it| is_proven(view, it)).or_else(|| earlier().find(is_open))
}

/// The revision that an automatic rollback has restored; any other is its own.
pub fn original<'v>(view: &'v View, record: &'v Arc<StackRevision>) -> &'v Arc<StackRevision> {
    let is_repeat = record.cause == RevisionCause::AutomaticRollback && record.restores < record.revision;
    let restored = view.stack_revision(&record.name, record.restores).filter(|_| is_repeat);
    restored.map_or(record, |it| original(view, it))
}

/// Whether the stack differs from this revision at most by what an operator has set.
pub fn is_current_release(view: &View, record: &StackRevision) -> bool {
    let last = view.stack_revisions(&record.name).next_back();
    let is_same = |recorded: &RecordedService| {
        let specs = recorded_spec(view, recorded).zip(view.service_named(&recorded.name));
        last.and_then(|last| last.service(&recorded.name)).is_some_and(|it| it.replicas == recorded.replicas)
            && specs.is_some_and(|(spec, service)| {
                with_rotated_secrets(view, spec).is_same_release(&service.spec)
            })
    };
    view.stack_services(&record.name).len() == record.services.len() && record.services.iter().all(is_same)
}

/// Whether all its services have worked. A change of one service says nothing about the others.
fn is_proven(view: &View, record: &StackRevision) -> bool {
    let has_succeeded = |it: &StackRevision| it.outcome == RevisionOutcome::Succeeded;
    has_succeeded(record) && basis(view, record).is_none_or(|it| has_succeeded(it))
}

/// The deployment or rollback that a revision is, or builds on.
fn basis<'v>(view: &'v View, record: &StackRevision) -> Option<&'v Arc<StackRevision>> {
    view.stack_revisions(&record.name).rfind(|it| it.cause.is_whole() && it.revision <= record.revision)
}

/// The changes that make `target` the stack's new revision.
///
/// # Errors
/// Why that is not possible, for users.
pub fn roll_back(view: &View, target: &StackRevision, new: NewRevision) -> Result<RolledBack, String> {
    let (name, now) = (&target.name, new.at);
    let mut way = Rollback {
        view,
        target,
        new: &new,
        keeps_rotations: !is_current_release(view, target),
        scratch: Scratch::new(view.clone()),
        warnings: Vec::new(),
    };
    let networks = way.networks()?;
    let is_undone =
        |service: &str| new.cause != RevisionCause::AutomaticRollback || was_released(view, target, service);
    let added = view.stack_services(name).into_iter().filter(|it| target.service(&it.spec.name).is_none());
    for service in added.filter(|it| is_undone(&it.spec.name)) {
        way.scratch
            .apply([Change::Remove { key: ObjectKey::Service(service.id), version: service.meta.version }]);
    }
    for recorded in target.services.iter().filter(|it| is_undone(&it.name)) {
        way.service(recorded, &networks).map_err(|error| format!("service {}: {error}", recorded.name))?;
    }
    let Rollback { mut scratch, mut warnings, .. } = way;
    if matches!(target.outcome, RevisionOutcome::Failed | RevisionOutcome::RolledBack) {
        warnings.insert(0, format!("revision {} has failed: {}", target.revision, target.error));
    }
    let after = scratch.view();
    if let Some(taken) =
        after.stack_services(name).into_iter().find_map(|it| taken_port(&after, Some(it.id), &it.spec))
    {
        return Err(taken);
    }
    let revision = current_revision(view, name);
    if scratch.is_empty() {
        return Ok(RolledBack { changes: Vec::new(), revision, warnings });
    }
    scratch.apply(closed_history(view, name, now));
    scratch.apply(record(
        &scratch.view(),
        name,
        revision + 1,
        NewRevision { restores: target.revision, ..new },
    ));
    if scratch.len() > limits::TRANSACTION_CHANGES_MAX / 10 * 9 {
        return Err("it changes too many services for one transaction".into());
    }
    Ok(RolledBack { changes: scratch.into_transaction().changes, revision: revision + 1, warnings })
}

/// Whether a deployment or rollback since the target has added, changed or removed this service.
fn was_released(view: &View, target: &StackRevision, service: &str) -> bool {
    let mut later =
        view.stack_revisions(&target.name).filter(|it| it.cause.is_whole() && it.revision > target.revision);
    later.any(|record| record.service(service).map_or(target.service(service).is_some(), |it| it.watched))
}

struct Rollback<'a> {
    view: &'a View,
    target: &'a StackRevision,
    new: &'a NewRevision,
    /// Rotations are undone only if there is nothing else to undo.
    keeps_rotations: bool,
    scratch: Scratch,
    warnings: Vec<String>,
}

impl Rollback<'_> {
    /// Returns the id that each network of the revision has now.
    fn networks(&mut self) -> Result<BTreeMap<NetworkId, NetworkId>, String> {
        let all = self.target.networks.iter().map(|recorded| Ok((recorded.id, self.network(recorded)?)));
        let ids: BTreeMap<NetworkId, NetworkId> = all.collect::<Result<_, String>>()?;
        let own = self.view.stack_networks(&self.target.name).into_iter();
        for network in own.filter(|it| !it.removing && !ids.values().any(|id| *id == it.id)) {
            self.scratch
                .apply([Change::Update(Network { removing: true, ..Network::clone(network) }.into())]);
        }
        Ok(ids)
    }

    fn network(&mut self, RecordedNetwork { id, spec }: &RecordedNetwork) -> Result<NetworkId, String> {
        let is_own = spec.labels.get(STACK_LABEL) == Some(&self.target.name);
        match self.view.network_named(&spec.name) {
            Some(network) if network.removing && is_own => {
                self.scratch
                    .apply([Change::Update(Network { removing: false, ..Network::clone(network) }.into())]);
                Ok(network.id)
            }
            Some(network) => Ok(network.id),
            None if is_own => {
                validate_no_overlap(spec, self.view.networks().map(|it| &**it))
                    .map_err(|error| format!("network {}: {error}", spec.name))?;
                let id = NetworkId::new(derived(self.view, self.new.at, &[id.value()]));
                self.scratch.apply([Change::Create(Network::new(id, spec.clone()).into())]);
                Ok(id)
            }
            None => Err(format!("network {} no longer exists: create it again", spec.name)),
        }
    }

    fn service(
        &mut self,
        recorded: &RecordedService,
        networks: &BTreeMap<NetworkId, NetworkId>,
    ) -> Result<(), String> {
        let (view, now) = (self.view, self.new.at);
        let spec = recorded_spec(view, recorded).ok_or("its spec is no longer stored")?;
        let mut spec = view
            .stack_services(&self.target.name)
            .iter()
            .fold(spec, |spec, it| spec.protected_like(&it.spec));
        spec.labels.retain(|key, _| key != STOPPED_LABEL && key != SUSPENDED_LABEL);
        if self.new.cause == RevisionCause::AutomaticRollback {
            spec = with_rotated_configs(view, with_rotated_secrets(view, spec));
        } else if self.keeps_rotations {
            spec = with_rotated_secrets(view, spec);
        }
        for joined in &mut spec.task.networks {
            joined.target = joined
                .target
                .id()
                .and_then(|id| networks.get(&id))
                .map_or(joined.target.clone(), |id| NetworkTarget::Id(*id));
        }
        let container = &mut spec.task.container;
        container
            .secrets
            .iter_mut()
            .try_for_each(|it| self.content("secret", view.secret_named(&it.name), it))?;
        container
            .configs
            .iter_mut()
            .try_for_each(|it| self.content("config", view.config_named(&it.name), it))?;
        let Some(service) = view.service_named(&recorded.name) else {
            let runs_steps = self.runs_steps(&spec);
            let (new, revision) =
                Service::new(ServiceId::new(derived(view, now, &[recorded.id.value()])), Arc::new(spec), now);
            let logins = view
                .stack_revisions(&self.target.name)
                .filter_map(|it| it.service(&recorded.name))
                .map(|it| &it.registry_login);
            let registry_login = logins.rev().find(|login| !login.0.is_empty()).cloned().unwrap_or_default();
            let pre_start = new.pre_start.clone().filter(|_| runs_steps);
            self.scratch.apply([
                Change::Create(Service { registry_login, pre_start, ..new }.into()),
                Change::Create(revision.into()),
            ]);
            return Ok(());
        };
        if service.spec.mode.word() != spec.mode.word() || service.spec.stack() != spec.stack() {
            return Err("another service has that name now: remove it first".into());
        }
        let kept = Service { pruned: None, ..Service::clone(service) };
        if service.pruned.is_some() {
            spec = spec.scaled_like(&service.spec);
            self.scratch.apply([Change::Update(kept.clone().into())]);
        }
        self.update(&kept, spec);
        Ok(())
    }

    /// Whether the spec has `pre_start` steps that are not known to have succeeded.
    fn runs_steps(&self, spec: &ServiceSpec) -> bool {
        let view = self.view;
        let Some(own) = self.target.service(&spec.name).and_then(|it| recorded_spec(view, it)) else {
            return false;
        };
        let is_same = |other: &ServiceSpec| {
            (&other.task.container, &other.pre_start) == (&own.task.container, &own.pre_start)
        };
        let service = view.service_named(&spec.name);
        let current = service.filter(|it| it.awaited_steps().is_none()).map(|it| &it.spec);
        let proven = view.stack_revisions(&self.target.name).filter(|it| is_proven(view, it));
        let mut proven = proven.filter_map(|it| recorded_spec(view, it.service(&spec.name)?));
        !spec.pre_start.is_empty()
            && !current
                .into_iter()
                .chain(service.and_then(|it| it.previous_spec.as_ref()))
                .any(|it| is_same(it))
            && !proven.any(|it| is_same(&it))
    }

    fn update(&mut self, service: &Service, mut spec: ServiceSpec) {
        let last = self
            .view
            .stack_revisions(&self.target.name)
            .next_back()
            .and_then(|last| last.service(&spec.name));
        let replicas = service.spec.mode.replicas();
        if spec.schedule.is_some()
            || spec.mode.replicas() == replicas
            || last.is_some_and(|last| last.replicas != replicas)
        {
            spec = spec.scaled_like(&service.spec);
        }
        // A schedule stays suspended or resumed, unless the deployment that is undone made it so.
        let deployed = self
            .view
            .stack_revisions(&self.target.name)
            .next_back()
            .filter(|it| it.cause == RevisionCause::Deployment);
        if deployed
            .and(last)
            .and_then(|last| recorded_spec(self.view, last))
            .is_none_or(|it| it.mode != service.spec.mode)
        {
            spec = suspended_like(spec, &service.spec);
        }
        spec.task.force_update = service.spec.task.force_update;
        if spec == *service.spec {
            return;
        }
        let name = &service.spec.name;
        if !service.spec.pre_start.is_empty() && spec.task.container != service.spec.task.container {
            self.warnings.push(format!(
                "changes made by the pre_start steps of {name}, such as migrations, are not undone"
            ));
        }
        let message = format!("the stack is rolled back to revision {}", self.target.revision);
        let only_scales = spec.is_same_release(&service.spec);
        let mut next = match only_scales || self.runs_steps(&spec) {
            true => Transition::to(self.view, service, spec, self.new.at),
            false => Transition::back(self.view, service, spec, message.into(), self.new.at),
        };
        if self.new.cause == RevisionCause::AutomaticRollback && !only_scales {
            next.service.previous_spec = None;
        }
        self.scratch.apply(next.changes());
    }

    /// Points a reference to the current content if its own was purged.
    fn content<I: Copy + PartialEq>(
        &mut self,
        kind: &str,
        held: Option<&Arc<ContentObject<I>>>,
        reference: &mut ContentReference<I>,
    ) -> Result<(), String> {
        let name = &reference.name;
        let held = held
            .ok_or_else(|| format!("{kind} {name} was removed: create it again with skep {kind} create"))?;
        if reference.id != Some(held.id) || held.content(reference.version).is_none() {
            let warning =
                format!("{kind} {name} keeps its current content: that of the revision was deleted");
            self.warnings.extend((!self.warnings.contains(&warning)).then_some(warning));
            (reference.id, reference.version) = (Some(held.id), held.latest());
        }
        Ok(())
    }
}
