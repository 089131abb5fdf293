//! Computes the transaction that deploys a stack: networks, then secrets and configs, services, and the revision.

use std::collections::BTreeMap;
use std::sync::Arc;

use skep_model::{
    Change, ConfigId, Dependency, DependencyCondition, Meta, Network, NetworkId, NetworkTarget, ReleaseState,
    RestartCondition, RunResult, SUSPENDED_LABEL, SecretId, Service, ServiceId, ServiceSpec, Stack, StackId,
    StackSpec, Timestamp,
};
use skep_plan::{
    DeployKind, NewRevision, Transition, current_revision, defer_taken_routes, failed_for_good,
    inherited_pauses, is_pruned_at_once, is_same_release, is_unproven, keeps_history, record,
    service_changes,
};
use skep_store::{Scratch, View};

use super::contents::{deploy_contents, prune_contents, without_data};
use super::spelling::keep_spelling;
use super::{RevisionRequest, StackDeployed, StackRequest};
use crate::ControlError;
use crate::contents::refuse_purged;
use crate::networks::{
    cancel_removal, check_subnets, is_leaving, known_network, remove_later, still_leaving_message,
};
use crate::project::{Followers, PinnedImage};
use crate::services::{
    RegistryLogins, check_mode, check_ports, refuse_invalid_certificates, removal, resolve_names, update_spec,
};

/// Ids for new objects. They are drawn in advance, because the decision may have to be repeated.
#[derive(Clone, Debug)]
pub(super) struct Ids {
    pub(super) stack: StackId,
    pub(super) networks: Vec<NetworkId>,
    pub(super) services: Vec<ServiceId>,
    pub(super) secrets: Vec<SecretId>,
    pub(super) configs: Vec<ConfigId>,
}

/// Computes the changes that bring the cluster from one view to a stack's spec.
pub(super) struct Deployment<'a> {
    view: &'a View,
    spec: &'a StackSpec,
    registry_logins: &'a BTreeMap<String, RegistryLogins>,
    revision: &'a RevisionRequest,
    recreate: &'a [String],
    left_out: &'a [String],
    accepts_unhealthy: bool,
    now: Timestamp,
    scratch: Scratch,
    done: StackDeployed,
}

impl<'a> Deployment<'a> {
    pub(super) fn new(
        view: &'a View,
        spec: &'a StackSpec,
        request: &'a StackRequest,
        now: Timestamp,
    ) -> Self {
        let StackRequest { registry_logins, revision, recreate, left_out, accepts_unhealthy, .. } = request;
        Self {
            view,
            spec,
            registry_logins,
            revision,
            recreate,
            left_out,
            accepts_unhealthy: *accepts_unhealthy,
            now,
            scratch: Scratch::new(view.clone()),
            done: StackDeployed::default(),
        }
    }

    pub(super) fn run(
        mut self,
        ids: &Ids,
        prune: bool,
        followers: Followers,
    ) -> Result<(Vec<Change>, StackDeployed), ControlError> {
        self.revision.check(self.view, &self.spec.name)?;
        for secret in &self.spec.secrets {
            if let Some(held) = self.view.secret_named(&secret.spec.name) {
                refuse_purged(held, &secret.content)?;
            }
        }
        self.deploy_networks(&ids.networks)?;
        self.mark_pruned(prune);
        let is_whole_stack = self.done.kept.is_empty();
        let spec = self.spec;
        let now = self.now;
        // The stack's own services get new contents below, together with their other changes, so that each is
        // updated only once.
        let is_unlisted =
            |service: &Service| !spec.services.iter().any(|listed| listed.name == service.spec.name);
        self.done.secrets = deploy_contents(&mut self.scratch, &ids.secrets, &spec.secrets, now, is_unlisted);
        self.done.configs = deploy_contents(&mut self.scratch, &ids.configs, &spec.configs, now, is_unlisted);
        let resolved = spec.services.iter().map(|spec| self.resolve(spec)).collect::<Result<Vec<_>, _>>()?;
        let kind = self.deploy_kind(&resolved);
        for (id, spec) in ids.services.iter().zip(resolved) {
            self.deploy_service(*id, spec, kind);
        }
        for (name, image) in followers {
            self.give_image(&name, image);
        }
        self.scratch.apply(inherited_pauses(self.view, &self.scratch.view(), &spec.name));
        self.remove_pruned();
        // Only the result counts: two services may swap their ports.
        let view = self.scratch.view();
        for service in spec.services.iter().filter_map(|spec| view.service_named(&spec.name)) {
            check_ports(&view, Some(service.id), &service.spec)?;
            let new_content = |secret: &skep_model::SecretReference| {
                let is_new = self.done.secrets.updated.contains(&secret.name);
                if is_new { view.secret(secret.id?)?.content(secret.version) } else { None }
            };
            refuse_invalid_certificates(&service.spec, new_content, now)?;
        }
        if prune && is_whole_stack {
            self.done.secrets.removed =
                prune_contents::<SecretId>(&mut self.scratch, &spec.name, &spec.secrets);
            self.done.configs.removed =
                prune_contents::<ConfigId>(&mut self.scratch, &spec.name, &spec.configs);
        }
        self.store_stack(ids.stack);
        let is_change = self.done.revision != current_revision(self.view, &spec.name);
        if is_change && let Some(ticket) = self.revision.ticket {
            // Deployments of single services do not compete just because they would remove orphans.
            let is_whole = prune && (is_whole_stack || !self.done.removed.is_empty());
            ticket.check(self.view, spec, is_whole)?;
        }
        Ok((self.scratch.into_transaction().changes, self.done))
    }

    fn deploy_networks(&mut self, ids: &[NetworkId]) -> Result<(), ControlError> {
        for (id, spec) in ids.iter().zip(&self.spec.networks) {
            let known = self.view.network_named(&spec.name);
            match known {
                None => {
                    let view = self.scratch.view();
                    check_subnets(&view, spec)?;
                    self.done.networks.push(spec.name.clone());
                    self.scratch.apply([Change::Create(Network::new(*id, spec.clone()).into())]);
                }
                Some(network) if network.spec == *spec => {
                    if network.removing {
                        self.scratch.apply([cancel_removal(network)]);
                    }
                }
                Some(network) if is_leaving(self.view, network) => {
                    return Err(ControlError::Precondition(still_leaving_message(&spec.name)));
                }
                Some(_) => {
                    return Err(ControlError::Precondition(format!(
                        "network {} exists with different settings: first remove the stack that it belongs to, or give \
                         this one another name",
                        spec.name
                    )));
                }
            }
        }
        Ok(())
    }

    /// The stack's services that the spec does not name.
    fn services_not_in_spec(&self) -> impl Iterator<Item = &'a Arc<Service>> + use<'a> {
        let spec = self.spec;
        let named =
            move |service: &Service| spec.services.iter().any(|listed| listed.name == service.spec.name);
        self.view.stack_services(&spec.name).into_iter().filter(move |service| !named(service))
    }

    /// With `prune`, marks the stack's services that are not in the file for removal, and its networks too unless a service is left
    /// out that may need them. A service that an earlier deployment has marked stays so in any case.
    fn mark_pruned(&mut self, prune: bool) {
        for service in self.services_not_in_spec() {
            let name = service.spec.name.clone();
            if (prune && !self.left_out.contains(&name)) || service.pruned.is_some() {
                self.done.removed.push(name);
                let pruned = Some(service.pruned.unwrap_or(self.view.version()));
                self.scratch.apply([Change::Update(Service { pruned, ..Service::clone(service) }.into())]);
            } else {
                self.done.kept.push(name);
            }
        }
        self.done.kept.sort();
        if !prune || !self.done.kept.is_empty() {
            return;
        }
        for network in self.view.stack_networks(&self.spec.name) {
            if !self.spec.networks.iter().any(|spec| spec.name == network.spec.name) {
                self.scratch.apply([remove_later(network)]);
            }
        }
    }

    /// Removes the pruned services that cannot wait. The leader removes the others when the release has succeeded.
    fn remove_pruned(&mut self) {
        let view = self.scratch.view();
        let can_wait = keeps_history(&view, &self.spec.name);
        let pruned = self.done.removed.iter().filter_map(|name| view.service_named(name));
        let due = pruned.filter(|service| !can_wait || is_pruned_at_once(&view, service, self.now));
        self.scratch.apply(due.map(|service| removal(service)));
    }

    /// The spec as the service is to have it: with ids, and with the settings that no deployment resets.
    fn resolve(&self, spec: &ServiceSpec) -> Result<ServiceSpec, ControlError> {
        let view = self.scratch.view();
        check_externals(&view, spec)?;
        let mut spec = resolve_names(&view, spec.clone())?;
        let Some(service) = view.service_named(&spec.name) else { return Ok(spec) };
        check_mode(service, &spec)?;
        // Only a forced update changes this counter. A deployment keeps it, but tries a failed step again.
        let is_unfinished = service.releases.wanted.state == ReleaseState::Failed && spec.schedule.is_none();
        let is_retried = (is_unfinished || self.is_started_again(&spec)) && has_failed(self.view, service);
        let is_forced = is_retried || self.recreate.contains(&spec.name);
        spec.task.force_update = service.spec.task.force_update.wrapping_add(is_forced.into());
        if spec.schedule.is_some() && !spec.labels.contains_key(SUSPENDED_LABEL) {
            spec.copy_label(SUSPENDED_LABEL, &service.spec);
        }
        keep_spelling(&mut spec, &service.spec);
        Ok(spec)
    }

    /// A deployment is a release unless every service has its spec already, and none of them is unproven.
    fn deploy_kind(&self, specs: &[ServiceSpec]) -> DeployKind {
        let view = self.scratch.view();
        let is_deployed = |spec: &ServiceSpec| {
            let known = view.service_named(&spec.name);
            known.is_some_and(|service| {
                is_same_release(&view, spec, &service.spec) && !is_unproven(&view, service)
            })
        };
        if specs.iter().all(is_deployed) { DeployKind::Unchanged } else { DeployKind::Release }
    }

    fn deploy_service(&mut self, id: ServiceId, spec: ServiceSpec, kind: DeployKind) {
        let view = self.scratch.view();
        let name = spec.name.clone();
        let logins = self.registry_logins.get(&name).cloned().unwrap_or_default();
        let Some(known) = view.service_named(&name) else {
            self.done.created.push(name);
            let registry_login = logins.stored_for_new(&spec);
            let (mut service, version) = Service::new(id, spec.into(), self.now);
            service.registry_login = registry_login;
            defer_taken_routes(self.view, &mut service);
            return self.scratch.apply([Change::Create(service.into()), Change::Create(version.into())]);
        };
        let registry_login = logins.stored_for_update(&view, known, &spec);
        let kept = Service { pruned: None, registry_login, ..Service::clone(known) };
        let mut changes = Transition::deploy(&view, &kept, spec, kind, self.now).changes();
        if changes.is_empty() && kept != **known {
            changes.push(Change::Update(kept.into()));
        }
        let group = if changes.is_empty() { &mut self.done.unchanged } else { &mut self.done.updated };
        group.push(name);
        self.scratch.apply(changes);
    }

    /// Changes nothing else in a service that the deployment leaves out.
    fn give_image(&mut self, name: &str, PinnedImage { image, platforms }: PinnedImage) {
        let view = self.scratch.view();
        let Some(service) = view.service_named(name).filter(|service| service.pruned.is_none()) else {
            return;
        };
        let mut spec = ServiceSpec::clone(&service.spec);
        (spec.task.container.image, spec.task.placement.platforms) = (image, platforms);
        self.scratch.apply(update_spec(&view, service, spec, self.now));
        self.done.kept.retain(|kept| kept != name);
        self.done.updated.push(name.to_owned());
    }

    /// Whether the service is a job, a step that another one waits for, or one that Compose would start again now.
    fn is_started_again(&self, spec: &ServiceSpec) -> bool {
        let awaits = |dependency: &Dependency| {
            dependency.service == spec.name
                && dependency.condition == DependencyCondition::CompletedSuccessfully
        };
        let is_awaited = || self.spec.services.iter().flat_map(|other| &other.depends_on).any(awaits);
        spec.schedule.is_none()
            && (spec.mode.is_job() || spec.conventions().starts_when_deployed || is_awaited())
    }

    /// Makes a new revision, unless the deployment changes nothing.
    fn store_stack(&mut self, id: StackId) {
        let name = &self.spec.name;
        let known = self.view.stack_named(name);
        let spec = without_data(self.spec);
        let StackDeployed { created, updated, removed, secrets, configs, .. } = &self.done;
        let is_same = [created, updated, removed, &secrets.updated, &configs.updated]
            .iter()
            .all(|names| names.is_empty());
        self.done.revision = current_revision(self.view, name);
        if is_same
            && let Some(stack) = known
            && *stack.spec == spec
        {
            return self.note_ticket(stack);
        }
        self.done.revision = self.done.revision.max(self.view.removed_revision(name)) + 1;
        let spec = Arc::new(spec);
        let revision = self.done.revision;
        if keeps_history(&self.scratch.view(), name) {
            self.add_to_history(revision);
        }
        let began_at = Some(self.revision.ticket.map_or(self.now, |ticket| ticket.at));
        let Some(stack) = known else {
            let stack = Stack { id, meta: Meta::default(), spec, revision, began_at };
            return self.scratch.apply([Change::Create(stack.into())]);
        };
        let meta = Meta { updated_at: self.now, ..stack.meta };
        self.scratch.apply([Change::Update(Stack { id: stack.id, meta, spec, revision, began_at }.into())]);
    }

    /// Stores when a deployment began that changes nothing. It still has to overtake a slower pipeline,
    /// because it may be meant to revert what that one is building.
    fn note_ticket(&mut self, stack: &Stack) {
        let began_at = self.revision.ticket.map(|ticket| ticket.at);
        if began_at > stack.began_at {
            self.scratch.apply([Change::Update(Stack { began_at, ..stack.clone() }.into())]);
        }
    }

    /// Records the deployment, after any changes of single services that the history still lacks.
    fn add_to_history(&mut self, revision: u64) {
        let name = &self.spec.name;
        self.scratch.apply(service_changes(self.view, name, self.now));
        let new = NewRevision {
            message: self.revision.message.clone(),
            policy: self.spec.release.unwrap_or_default(),
            at: self.now,
            accepts_unhealthy: self.accepts_unhealthy,
            left_out: self.done.kept.clone(),
            ..NewRevision::default()
        };
        self.done.is_recorded = true;
        self.scratch.apply(record(&self.scratch.view(), name, revision, new));
    }
}

/// Whether the service is down and stays so by itself, or is a job whose last run has failed.
fn has_failed(view: &View, service: &Service) -> bool {
    if service.is_finished() {
        return false;
    }
    let last_run = service.runs.as_ref().and_then(|runs| runs.last_run());
    // A server that has ended is down, whatever its exit code.
    let is_server = service.spec.conventions().starts_when_deployed
        && service.spec.uses_ingress()
        && service.spec.task.restart.condition != RestartCondition::Any;
    (is_server && view.task_counts(service.id).complete > 0)
        || failed_for_good(view, service).is_some()
        || (last_run.is_some_and(|run| run.result == RunResult::Failed) && service.is_between_runs())
}

/// Returns an error if a network that the stack does not create itself does not exist.
fn check_externals(view: &View, spec: &ServiceSpec) -> Result<(), ControlError> {
    let mut names = spec.task.networks.iter().filter_map(|joined| match &joined.target {
        NetworkTarget::Name(name) => Some(name),
        NetworkTarget::Id(_) => None,
    });
    match names.find(|name| matches!(known_network(view, name), Err(ControlError::NotFound(_)))) {
        None => Ok(()),
        Some(missing) => Err(ControlError::NotFound(format!(
            "network \"{missing}\" is declared as external, but could not be found: create it before the stack is deployed"
        ))),
    }
}
