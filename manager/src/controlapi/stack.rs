//! Deploys and removes stacks. Each deployment is one transaction: it is done completely or not at all.

use std::collections::BTreeMap;
use std::sync::Arc;

use skep_model::{
    Change, ConfigId, Dependency, DependencyCondition, Meta, Network, NetworkId, NetworkTarget, ObjectKey,
    PreviousStackSpec, ReleaseState, RestartCondition, RunResult, SUSPENDED_LABEL, SecretId, Service,
    ServiceId, ServiceSpec, Stack, StackId, StackSpec, Timestamp, Transaction, limits, validate_stack,
};
use skep_plan::{
    DeployKind, NewRevision, Transition, current_revision, defer_taken_routes, failed_for_good,
    inherited_pauses, is_pruned_at_once, is_same_release, is_unproven, keeps_history, record, records_proof,
    release_state, service_changes, stores_releases,
};
use skep_store::{Scratch, View};

use super::network::{check_place, given_up, is_leaving, kept, known_network, still_leaving};
use super::port::check_ports;
use super::purge::refuse_purged;
use super::route::refuse_invalid_certificates;
use super::service::{check_mode, removed, resolve_names};
use super::stack_contents::{
    ContentsDeployed, deploy_contents, prune_contents, unused_contents, without_data,
};
use super::{ControlApi, ControlError, RevisionRequest};
use crate::images::RegistryLogins;

/// The result of a deployment. All names are full names.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StackDeployed {
    /// Number of the stack's revision, from 1. It stays the same if nothing changed.
    pub revision: u64,
    /// Whether it has made a revision whose outcome says how the deployment ends.
    pub is_recorded: bool,
    /// New services.
    pub created: Vec<String>,
    /// Changed services.
    pub updated: Vec<String>,
    /// Services without changes.
    pub unchanged: Vec<String>,
    /// Services that the file no longer names. They are removed at the latest when the release has succeeded.
    pub removed: Vec<String>,
    /// Services of the stack that the file does not name, but that were kept because no pruning was
    /// requested.
    pub kept: Vec<String>,
    /// New networks.
    pub networks: Vec<String>,
    /// The result for its secrets.
    pub secrets: ContentsDeployed,
    /// The result for its configs.
    pub configs: ContentsDeployed,
}

/// The objects removed with a stack. All names are full names.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StackRemoved {
    pub services: Vec<String>,
    pub networks: Vec<String>,
    /// The secrets, except those that other services use.
    pub secrets: Vec<String>,
    /// The configs, except those that other services use.
    pub configs: Vec<String>,
}

/// A user's request for a stack.
#[derive(Clone, Debug, Default)]
pub struct StackRequest {
    pub spec: StackSpec,
    /// Registry logins by service name. Services keep their logins for other registries.
    pub registry_logins: BTreeMap<String, RegistryLogins>,
    pub revision: RevisionRequest,
    /// The services whose tasks are replaced even if nothing has changed.
    pub recreate: Vec<String>,
    /// See [`skep_model::StackRevision::accepts_unhealthy`].
    pub accepts_unhealthy: bool,
}

impl From<StackSpec> for StackRequest {
    fn from(spec: StackSpec) -> Self {
        Self { spec, ..Self::default() }
    }
}

impl ControlApi {
    /// Creates or updates a stack according to the spec. With `prune`, removes services and networks of the
    /// stack that the spec does not name.
    ///
    /// # Errors
    /// If the spec is invalid or conflicts with existing objects. Then nothing is changed.
    pub async fn deploy_stack(
        &self,
        request: impl Into<StackRequest>,
        prune: bool,
    ) -> Result<StackDeployed, ControlError> {
        let (request, ids) = self.prepare_stack(request.into())?;
        let now = self.env.now();
        self.writer.change(|view| Deploy::new(view, &request, now).run(&ids, prune)).await
    }

    /// What [`Self::deploy_stack`] would do to this view, and the view afterwards. Nothing is changed.
    ///
    /// # Errors
    /// If the deployment would be refused.
    pub fn plan_stack(
        &self,
        view: &View,
        request: impl Into<StackRequest>,
        prune: bool,
    ) -> Result<(StackDeployed, View), ControlError> {
        let (request, ids) = self.prepare_stack(request.into())?;
        let (transaction, done) = Deploy::new(view, &request, self.env.now()).run(&ids, prune)?;
        self.writer.check_plan(view, &transaction)?;
        let mut after = Scratch::new(view.clone());
        after.apply(transaction.changes);
        after.apply(done.removed.iter().filter_map(|name| view.service_named(name)).map(|it| removed(it)));
        let deployed = after.view();
        for service in done.updated.iter().filter_map(|name| deployed.service_named(name)) {
            let spec = Arc::new(service.spec_after_success());
            after.apply([Change::Update(Service { spec, ..Service::clone(service) }.into())]);
        }
        Ok((done, after.view()))
    }

    fn prepare_stack(&self, mut request: StackRequest) -> Result<(StackRequest, Ids), ControlError> {
        request.spec = request.spec.normalized();
        let spec = &request.spec;
        validate_stack(spec)?;
        let ids = Ids {
            stack: StackId::new(self.env.random().id()),
            networks: spec.networks.iter().map(|_| NetworkId::new(self.env.random().id())).collect(),
            services: spec.services.iter().map(|_| ServiceId::new(self.env.random().id())).collect(),
            secrets: spec.secrets.iter().map(|_| SecretId::new(self.env.random().id())).collect(),
            configs: spec.configs.iter().map(|_| ConfigId::new(self.env.random().id())).collect(),
        };
        Ok((request, ids))
    }

    /// Removes a stack's services and networks, and its secrets and configs unless other services use them.
    ///
    /// # Errors
    /// If nothing belongs to a stack with this name.
    pub async fn remove_stack(&self, name: &str) -> Result<StackRemoved, ControlError> {
        self.writer
            .change(|view| {
                let mut changes = Vec::new();
                let mut gone = StackRemoved::default();
                for service in view.stack_services(name) {
                    gone.services.push(service.spec.name.clone());
                    changes.push(removed(service));
                }
                for network in view.stack_networks(name).into_iter().filter(|network| !network.removing) {
                    gone.networks.push(network.spec.name.clone());
                    changes.push(given_up(network));
                }
                let (secrets, without_secrets) = unused_contents::<SecretId>(view, name);
                let (configs, without_configs) = unused_contents::<ConfigId>(view, name);
                changes.extend(without_secrets.into_iter().chain(without_configs));
                (gone.secrets, gone.configs) = (secrets, configs);
                if let Some(stack) = view.stack_named(name) {
                    changes.push(Change::Remove {
                        key: ObjectKey::Stack(stack.id),
                        version: stack.meta.version,
                    });
                }
                changes.extend(view.stack_revisions(name).map(|record| Change::Remove {
                    key: ObjectKey::StackRevision((record.stack, record.revision)),
                    version: record.meta.version,
                }));
                if changes.is_empty() {
                    return Err(ControlError::NotFound(format!("nothing found in stack: {name}")));
                }
                changes.extend(skep_plan::kept_revision(view, name));
                Ok((Transaction { changes }, gone))
            })
            .await
    }
}

/// Ids for new objects. They are drawn in advance, because the decision may have to be repeated.
struct Ids {
    stack: StackId,
    networks: Vec<NetworkId>,
    services: Vec<ServiceId>,
    secrets: Vec<SecretId>,
    configs: Vec<ConfigId>,
}

/// Computes the changes that bring the cluster from one view to a stack's spec.
struct Deploy<'a> {
    view: &'a View,
    spec: &'a StackSpec,
    registry_logins: &'a BTreeMap<String, RegistryLogins>,
    revision: &'a RevisionRequest,
    recreate: &'a [String],
    accepts_unhealthy: bool,
    now: Timestamp,
    scratch: Scratch,
    done: StackDeployed,
}

impl<'a> Deploy<'a> {
    fn new(view: &'a View, request: &'a StackRequest, now: Timestamp) -> Self {
        let StackRequest { spec, registry_logins, revision, recreate, accepts_unhealthy } = request;
        let (scratch, done) = (Scratch::new(view.clone()), StackDeployed::default());
        Self {
            view,
            spec,
            registry_logins,
            revision,
            recreate,
            accepts_unhealthy: *accepts_unhealthy,
            now,
            scratch,
            done,
        }
    }

    fn run(mut self, ids: &Ids, prune: bool) -> Result<(Transaction, StackDeployed), ControlError> {
        self.revision.check(self.view, &self.spec.name)?;
        refuse_purged(self.view, &self.spec.secrets)?;
        self.networks(&ids.networks)?;
        self.prune(prune);
        let (spec, now) = (self.spec, self.now);
        // The stack's own services get new contents below, together with their other changes, so that each is
        // updated only once.
        let of_others = |service: &Service| !spec.services.iter().any(|own| own.name == service.spec.name);
        self.done.secrets = deploy_contents(&mut self.scratch, &ids.secrets, &spec.secrets, now, of_others);
        self.done.configs = deploy_contents(&mut self.scratch, &ids.configs, &spec.configs, now, of_others);
        let resolved = spec.services.iter().map(|spec| self.resolve(spec)).collect::<Result<Vec<_>, _>>()?;
        let kind = self.kind(&resolved);
        for (id, spec) in ids.services.iter().zip(resolved) {
            self.service(*id, spec, kind);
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
        if prune {
            let secrets = prune_contents::<SecretId>(&mut self.scratch, &spec.name, &spec.secrets);
            let configs = prune_contents::<ConfigId>(&mut self.scratch, &spec.name, &spec.configs);
            (self.done.secrets.removed, self.done.configs.removed) = (secrets, configs);
        }
        self.stack(ids.stack);
        let is_change = self.done.revision != current_revision(self.view, &spec.name);
        if let Some(ticket) = self.revision.ticket.filter(|_| is_change) {
            ticket.check(self.view, spec, prune)?;
        }
        Ok((self.scratch.into_transaction(), self.done))
    }

    fn networks(&mut self, ids: &[NetworkId]) -> Result<(), ControlError> {
        for (id, spec) in ids.iter().zip(&self.spec.networks) {
            let known = self.view.network_named(&spec.name);
            match known {
                None => {
                    let view = self.scratch.view();
                    check_place(&view, spec)?;
                    self.done.networks.push(spec.name.clone());
                    self.scratch.apply([Change::Create(Network::new(*id, spec.clone()).into())]);
                }
                Some(network) if network.spec == *spec => {
                    if network.removing {
                        self.scratch.apply([kept(network)]);
                    }
                }
                Some(network) if is_leaving(self.view, network) => {
                    return Err(ControlError::Precondition(still_leaving(&spec.name)));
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
    fn unnamed(&self) -> impl Iterator<Item = &'a Arc<Service>> + use<'a> {
        let spec = self.spec;
        let named = move |service: &Service| spec.services.iter().any(|own| own.name == service.spec.name);
        self.view.stack_services(&spec.name).into_iter().filter(move |service| !named(service))
    }

    /// A service that an earlier deployment has pruned stays so.
    fn prune(&mut self, all: bool) {
        for service in self.unnamed() {
            let pruned = service.pruned.or(all.then(|| self.view.version()));
            let names = if pruned.is_some() { &mut self.done.removed } else { &mut self.done.kept };
            names.push(service.spec.name.clone());
            self.scratch
                .apply(pruned.map(|_| Change::Update(Service { pruned, ..Service::clone(service) }.into())));
        }
        self.done.kept.sort();
        for network in self.view.stack_networks(&self.spec.name).into_iter().filter(|_| all) {
            if !self.spec.networks.iter().any(|spec| spec.name == network.spec.name) {
                self.scratch.apply([given_up(network)]);
            }
        }
    }

    /// The leader removes the others when the release has succeeded.
    fn remove_pruned(&mut self) {
        let view = self.scratch.view();
        let can_wait = records_proof(&view) && keeps_history(&view, &self.spec.name);
        let pruned = self.done.removed.iter().filter_map(|name| view.service_named(name));
        self.scratch.apply(
            pruned.filter(|it| !can_wait || is_pruned_at_once(&view, it, self.now)).map(|it| removed(it)),
        );
    }

    /// The spec as the service is to have it: with ids, and with the settings that no deployment resets.
    fn resolve(&self, spec: &ServiceSpec) -> Result<ServiceSpec, ControlError> {
        let view = self.scratch.view();
        check_externals(&view, spec)?;
        let mut spec = resolve_names(&view, spec.clone())?;
        let Some(service) = view.service_named(&spec.name) else { return Ok(spec) };
        check_mode(service, &spec)?;
        // Only a forced update changes this counter. A deployment keeps it, but tries a failed step again.
        let is_unfinished =
            release_state(self.view, service) == ReleaseState::Failed && spec.schedule.is_none();
        let is_retried = (is_unfinished || self.is_started_again(&spec)) && has_failed(self.view, service);
        let is_forced = is_retried || self.recreate.contains(&spec.name);
        spec.task.force_update = service.spec.task.force_update.wrapping_add(is_forced.into());
        if spec.schedule.is_some() && !spec.labels.contains_key(SUSPENDED_LABEL) {
            spec.copy_label(SUSPENDED_LABEL, &service.spec);
        }
        keep_spelling(&mut spec, &service.spec);
        Ok(spec)
    }

    fn kind(&self, specs: &[ServiceSpec]) -> DeployKind {
        let view = self.scratch.view();
        let is_deployed = |spec: &ServiceSpec| {
            let known = view.service_named(&spec.name);
            known.is_some_and(|it| is_same_release(&view, spec, &it.spec) && !is_unproven(&view, it))
        };
        if specs.iter().all(is_deployed) { DeployKind::Unchanged } else { DeployKind::Release }
    }

    fn service(&mut self, id: ServiceId, spec: ServiceSpec, kind: DeployKind) {
        let view = self.scratch.view();
        let name = spec.name.clone();
        let logins = self.registry_logins.get(&name).cloned().unwrap_or_default();
        let Some(known) = view.service_named(&name) else {
            self.done.created.push(name);
            let registry_login = logins.stored_for_new(&spec);
            let (mut service, version) = Transition::create(&view, id, spec, self.now);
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

    /// Whether the service is a job, a step that another one waits for, or one that Compose would start again now.
    fn is_started_again(&self, spec: &ServiceSpec) -> bool {
        let awaits = |it: &Dependency| {
            it.service == spec.name && it.condition == DependencyCondition::CompletedSuccessfully
        };
        let is_awaited = || self.spec.services.iter().flat_map(|other| &other.depends_on).any(awaits);
        spec.schedule.is_none() && (spec.mode.is_job() || spec.follows_compose() || is_awaited())
    }

    /// Makes a new revision, unless the deployment changes nothing.
    fn stack(&mut self, id: StackId) {
        let (name, known, spec) =
            (&self.spec.name, self.view.stack_named(&self.spec.name), without_data(self.spec));
        let StackDeployed { created, updated, removed, secrets, configs, .. } = &self.done;
        let is_same = [created, updated, removed, &secrets.updated, &configs.updated]
            .iter()
            .all(|names| names.is_empty());
        self.done.revision = current_revision(self.view, name);
        if let Some(stack) = known.filter(|stack| is_same && *stack.spec == spec) {
            // It may revert what a slower pipeline is still building.
            let began_at = self.revision.ticket.map(|ticket| ticket.at).filter(|_| records_proof(self.view));
            let later = (began_at > stack.began_at).then(|| Stack { began_at, ..Stack::clone(stack) });
            return self.scratch.apply(later.map(|stack| Change::Update(stack.into())));
        }
        self.done.revision = self.done.revision.max(self.view.removed_revision(name)) + 1;
        let (spec, revision) = (Arc::new(spec), self.done.revision);
        if keeps_history(&self.scratch.view(), name) {
            self.scratch.apply(service_changes(self.view, name, self.now));
            let (message, policy) = (self.revision.message.clone(), spec.release.unwrap_or_default());
            let new = NewRevision {
                message,
                policy,
                at: self.now,
                accepts_unhealthy: self.accepts_unhealthy,
                left_out: self.done.kept.clone(),
                ..NewRevision::default()
            };
            self.done.is_recorded = stores_releases(self.view);
            self.scratch.apply(record(&self.scratch.view(), name, revision, new));
        }
        let began_at = Some(self.revision.ticket.map_or(self.now, |ticket| ticket.at))
            .filter(|_| self.view.has_format(skep_model::Cluster::FORMAT_IDENTITY));
        let Some(stack) = known else {
            let stack = Stack { id, meta: Meta::default(), spec, revision, previous: Vec::new(), began_at };
            return self.scratch.apply([Change::Create(stack.into())]);
        };
        let mut previous = stack.previous.clone();
        let before = PreviousStackSpec {
            revision: stack.revision,
            deployed_at: stack.meta.updated_at.max(stack.meta.created_at),
            spec: Arc::clone(&stack.spec),
        };
        previous.insert(0, before);
        previous.truncate(limits::STACK_REVISIONS_KEPT);
        let meta = Meta { updated_at: self.now, ..stack.meta };
        self.scratch
            .apply([Change::Update(Stack { id: stack.id, meta, spec, revision, previous, began_at }.into())]);
    }
}

fn has_failed(view: &View, service: &Service) -> bool {
    if service.is_finished() {
        return false;
    }
    let last = service.runs.as_ref().and_then(|runs| runs.last_run()).filter(|_| service.is_between_runs());
    // A server that has ended is down, whatever its exit code.
    let is_server = service.spec.follows_compose()
        && service.spec.uses_ingress()
        && service.spec.task.restart.condition != RestartCondition::Any;
    (is_server && view.task_counts(service.id).complete > 0)
        || failed_for_good(view, service).is_some()
        || last.is_some_and(|run| run.result == RunResult::Failed)
}

/// Keeps the image's name and the order of ports and networks as they are if they mean the same. Docker's client
/// writes them in another way.
fn keep_spelling(spec: &mut ServiceSpec, known: &ServiceSpec) {
    fn same<T: PartialEq>(one: &[T], other: &[T]) -> bool {
        one.len() == other.len() && one.iter().all(|item| other.contains(item))
    }
    if spec.has_same_image(known) {
        spec.task.container.image.clone_from(&known.task.container.image);
    }
    if same(&spec.endpoint.ports, &known.endpoint.ports) {
        spec.endpoint.ports.clone_from(&known.endpoint.ports);
    }
    if same(&spec.task.networks, &known.task.networks) {
        spec.task.networks.clone_from(&known.task.networks);
    }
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
