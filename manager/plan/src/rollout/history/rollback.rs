//! Returns a whole stack to one of its revisions, in one transaction.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use skep_model::{
    Change, ContentObject, ContentReference, Mount, MountKind, Network, NetworkId, NetworkTarget, ObjectKey,
    OneTimeRun, OperatorSettings, RecordedNetwork, RecordedService, RevisionCause, RevisionOutcome,
    STACK_LABEL, ScaleReset, Service, ServiceId, ServiceSpec, StackRevision, limits, validate_no_overlap,
};
use skep_store::{Scratch, View};

use super::pruning::{is_needed_during_rollback, is_pruned_at_once, runs_step};
use super::record::{NewRevision, current_revision, record, recorded_spec, service_changes};
use super::target::is_proven;
use crate::rollout::obstacles::taken_port;
use crate::rollout::release::{
    NoRollback, RollbackOptions, Transition, bypassed_restriction, describe_kept_restriction, has_finished,
    inherited_pauses, is_migration_among, keep_restrictions, keep_rotations, keep_route_secrets,
    lost_authentication, proven_restrictions, reopened_ports, with_rotated_configs, with_rotated_secrets,
};
use crate::rollout::web_ports::brings_back_web_server;
use crate::tasks::new_task::derive_id_value;

/// What a rollback does.
#[derive(Clone, Debug, Default)]
pub struct RolledBack {
    pub changes: Vec<Change>,
    /// The new revision, or the current one if nothing changes.
    pub revision: u64,
    /// What it cannot bring back.
    pub warnings: Vec<String>,
}

/// The changes that make `target` the stack's new revision.
///
/// # Errors
/// Why that is not possible, for users.
pub fn roll_back(
    view: &View,
    target: &StackRevision,
    new: NewRevision,
    options: RollbackOptions,
) -> Result<RolledBack, String> {
    roll_back_except(view, target, new, options, &[])
}

/// The same, but the services with these names stay as they are.
///
/// # Errors
/// As for [`roll_back`].
pub fn roll_back_except(
    view: &View,
    target: &StackRevision,
    new: NewRevision,
    options: RollbackOptions,
    except: &[String],
) -> Result<RolledBack, String> {
    let name = &target.name;
    let now = new.at;
    let mut rollback = Rollback {
        view,
        target,
        new: &new,
        options,
        except,
        has_kept_rotation: false,
        keeps_routes: false,
        route_secrets: BTreeSet::new(),
        scratch: Scratch::new(view.clone()),
        warnings: Vec::new(),
    };
    let still_restricted = rollback.services()?;
    let Rollback { mut scratch, mut warnings, has_kept_rotation, route_secrets, .. } = rollback;
    // A client repeats a rollback if it loses its manager.
    let is_repeat = view
        .stack_revision(name, current_revision(view, name))
        .is_some_and(|current| current.restores == target.revision);
    if scratch.is_empty() && new.cause == RevisionCause::Rollback && !is_repeat {
        if !still_restricted.is_empty() {
            return Err(NoRollback::OnlyRestrictions(still_restricted).to_string());
        } else if has_kept_rotation {
            return Err(NoRollback::OnlyRotations.to_string());
        } else if !route_secrets.is_empty() {
            return Err(NoRollback::OnlyRouteSecrets(route_secrets).to_string());
        } else if !warnings.is_empty() {
            return Err(format!("nothing would change, because {}", warnings.join(", and ")));
        }
    }
    if options.restore_secrets {
        warnings.extend(route_secrets.iter().map(|secret| {
            format!(
                "routes keep the current content of secret {secret}. To change it, use skep secret update"
            )
        }));
    }
    for place in &still_restricted {
        let after = scratch.view();
        let routes = after.stack_services(name).into_iter().flat_map(|service| &service.spec.routes);
        warnings.push(format!(
            "{}. To lift it: skep stack rollback --lift-restrictions {name} {}",
            describe_kept_restriction(place, routes),
            target.revision
        ));
    }
    scratch.apply(inherited_pauses(view, &scratch.view(), name));
    if matches!(target.outcome, RevisionOutcome::Failed | RevisionOutcome::RolledBack) {
        warnings.insert(0, format!("revision {} has failed: {}", target.revision, target.error));
    }
    check_reachable(view, &scratch.view(), name, &still_restricted)?;
    let revision = current_revision(view, name);
    if scratch.is_empty() {
        return Ok(RolledBack { changes: Vec::new(), revision, warnings });
    }
    scratch.apply(service_changes(view, name, now));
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

/// Fails if the stack would not get its ports and routes, or if nobody could pass a restriction that it keeps.
fn check_reachable(before: &View, after: &View, stack: &str, kept: &BTreeSet<String>) -> Result<(), String> {
    let mut services = after.stack_services(stack).into_iter();
    let taken = services.find_map(|service| taken_port(after, Some(service.id), &service.spec));
    match taken.or_else(|| lost_authentication(before, after, kept)) {
        Some(reason) => Err(reason),
        None => Ok(()),
    }
}

/// Whether both write to the same volume or directory, wherever they mount it.
fn has_same_data(one: &ServiceSpec, other: &ServiceSpec) -> bool {
    let is_data = |mount: &&Mount| !mount.read_only && !mount.is_of_system();
    let has_same_source = |one: &Mount, other: &Mount| match (&one.kind, &other.kind) {
        (MountKind::Volume(volume), _) if volume.name.is_empty() => one == other,
        (MountKind::Volume(one), MountKind::Volume(other)) => one.name == other.name,
        _ => one.bind_source().is_some() && one.bind_source() == other.bind_source(),
    };
    let [mut mounts, others] = [one, other].map(|spec| spec.task.container.mounts.iter().filter(is_data));
    mounts.any(|mount| others.clone().any(|other| has_same_source(mount, other)))
}

/// The specs whose restrictions stay. A service that no successful revision has yet is left out.
fn proven_specs<'v>(view: &'v View, stack: &str) -> Vec<&'v ServiceSpec> {
    let last_success =
        view.stack_revisions(stack).rfind(|revision| revision.outcome == RevisionOutcome::Succeeded);
    let all = view.stack_services(stack).into_iter().map(|service| &**service);
    all.filter(|service| last_success.is_none_or(|revision| revision.service(&service.spec.name).is_some()))
        .map(proven_restrictions)
        .collect()
}

/// Whether a deployment or rollback since the target has added, changed or removed this service.
fn was_released(view: &View, target: &StackRevision, service: &str) -> bool {
    let mut later = view
        .stack_revisions(&target.name)
        .filter(|revision| revision.cause.sets_whole_stack() && revision.revision > target.revision);
    later.any(|record| {
        record.service(service).map_or(target.service(service).is_some(), |recorded| recorded.watched)
    })
}

struct Rollback<'a> {
    view: &'a View,
    target: &'a StackRevision,
    new: &'a NewRevision,
    options: RollbackOptions,
    except: &'a [String],
    has_kept_rotation: bool,
    /// Whether the present routes stay until the rollback has succeeded.
    keeps_routes: bool,
    /// The secrets of routes that were rotated since the target.
    route_secrets: BTreeSet<String>,
    scratch: Scratch,
    warnings: Vec<String>,
}

impl Rollback<'_> {
    /// Removes, creates and updates the services. Returns the URLs and ports that keep a restriction.
    fn services(&mut self) -> Result<BTreeSet<String>, String> {
        let Self { view, target, new, options, except, .. } = *self;
        let name = &target.name;
        let networks = self.networks()?;
        let is_undone = |service: &str| {
            !except.iter().any(|name| name == service)
                && (new.cause != RevisionCause::AutomaticRollback || was_released(view, target, service))
        };
        let added = view
            .stack_services(name)
            .into_iter()
            .filter(|service| target.service(&service.spec.name).is_none());
        let undone: Vec<&RecordedService> =
            target.services.iter().filter(|recorded| is_undone(&recorded.name)).collect();
        let mut specs = Vec::new();
        for recorded in &undone {
            specs.push(
                self.spec(recorded, &networks)
                    .map_err(|error| format!("service {}: {error}", recorded.name))?,
            );
        }
        let mut still_restricted = BTreeSet::new();
        if !options.lift_restrictions {
            let proven = proven_specs(view, name);
            let untouched = proven.iter().copied().filter(|spec| !is_undone(&spec.name));
            let former_routes = Vec::from_iter(untouched.chain(&specs).flat_map(|spec| spec.routes.clone()));
            for spec in &specs {
                for port in reopened_ports(&proven, spec) {
                    if let Some(why) = bypassed_restriction(&proven, spec, port, &former_routes) {
                        return Err(why);
                    }
                }
            }
            still_restricted = keep_restrictions(&proven, &mut specs);
        }
        self.keeps_routes = brings_back_web_server(view, &specs);
        let mut awaiting_success = Vec::new();
        for service in added.filter(|service| is_undone(&service.spec.name)) {
            if is_needed_during_rollback(view, service, &specs) {
                awaiting_success.push(service);
            } else {
                self.remove(service);
            }
        }
        for (recorded, spec) in undone.into_iter().zip(specs) {
            match view.service_named(&recorded.name) {
                Some(service) => self.update(recorded, service, spec),
                None => self.create(recorded, spec),
            }
        }
        for service in awaiting_success {
            self.prune(service);
        }
        Ok(still_restricted)
    }

    /// Removes a service as `--prune` does: when the rollback has succeeded, unless it is in the way.
    fn prune(&mut self, service: &Service) {
        let pruned = Service { pruned: service.pruned.or(Some(self.view.version())), ..service.clone() };
        if pruned != *service {
            self.scratch.apply([Change::Update(pruned.clone().into())]);
        }
        if is_pruned_at_once(&self.scratch.view(), &pruned, self.new.at) {
            self.remove(service);
        }
    }

    /// Removes a service that was added since. One whose step is at work only stops serving, and is pruned afterwards.
    fn remove(&mut self, service: &Service) {
        let view = self.view;
        if !runs_step(view, service) {
            let key = ObjectKey::Service(service.id);
            return self.scratch.apply([Change::Remove { key, version: service.meta.version }]);
        }
        let mut change = Transition::new(view, service, self.new.at);
        change.withdraw();
        self.scratch.apply(change.changes());
    }

    /// Returns the id that each network of the revision has now.
    fn networks(&mut self) -> Result<BTreeMap<NetworkId, NetworkId>, String> {
        let all = self.target.networks.iter().map(|recorded| Ok((recorded.id, self.network(recorded)?)));
        let ids: BTreeMap<NetworkId, NetworkId> = all.collect::<Result<_, String>>()?;
        let of_stack = self.view.stack_networks(&self.target.name).into_iter();
        for network in
            of_stack.filter(|network| !network.removing && !ids.values().any(|id| *id == network.id))
        {
            self.scratch
                .apply([Change::Update(Network { removing: true, ..Network::clone(network) }.into())]);
        }
        Ok(ids)
    }

    /// The id that a network of the revision has now. One of the stack's own is created again if it was removed.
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
                validate_no_overlap(spec, self.view.networks().map(|network| &**network))
                    .map_err(|error| format!("network {}: {error}", spec.name))?;
                let id = NetworkId::new(derive_id_value(self.view, self.new.at, &[id.value()]));
                self.scratch.apply([Change::Create(Network::new(id, spec.clone()).into())]);
                Ok(id)
            }
            None => Err(format!("network {} no longer exists: create it again", spec.name)),
        }
    }

    /// The service's spec in the revision, with what a rollback keeps, and the ids that its networks and secrets have now.
    fn spec(
        &mut self,
        recorded: &RecordedService,
        networks: &BTreeMap<NetworkId, NetworkId>,
    ) -> Result<ServiceSpec, String> {
        let view = self.view;
        let service = view.service_named(&recorded.name);
        let mut spec = recorded_spec(view, recorded).ok_or("its spec is no longer stored")?;
        for deployed in view.stack_services(&self.target.name) {
            spec = spec.with_data_protection_of(&deployed.spec);
            let is_renamed = service.is_none()
                && self.target.service(&deployed.spec.name).is_none()
                && has_same_data(&spec, &deployed.spec);
            if is_renamed {
                let itself = ServiceSpec { name: spec.name.clone(), ..ServiceSpec::clone(&deployed.spec) };
                spec = spec.with_data_protection_of(&itself);
            }
        }
        if service.is_some_and(|service| {
            service.spec.mode.word() != spec.mode.word() || service.spec.stack() != spec.stack()
        }) {
            return Err("another service has that name now: remove it first".into());
        }
        if self.new.cause == RevisionCause::AutomaticRollback {
            spec = with_rotated_configs(view, spec);
        }
        self.route_secrets.extend(keep_route_secrets(view, &mut spec));
        if !self.options.restore_secrets {
            let rotated = match service {
                Some(service) => keep_rotations(view, service, spec.clone()),
                None => with_rotated_secrets(view, spec.clone()),
            };
            self.has_kept_rotation |= rotated != spec;
            spec = rotated;
        }
        for joined in &mut spec.task.networks {
            if let Some(id) = joined.target.id().and_then(|id| networks.get(&id)) {
                joined.target = NetworkTarget::Id(*id);
            }
        }
        for reference in &mut spec.task.container.secrets {
            self.repoint("secret", view.secret_named(&reference.name), reference)?;
        }
        for reference in &mut spec.task.container.configs {
            self.repoint("config", view.config_named(&reference.name), reference)?;
        }
        Ok(spec)
    }

    /// Brings back a service that was removed since.
    fn create(&mut self, recorded: &RecordedService, spec: ServiceSpec) {
        let Self { view, target, .. } = *self;
        let runs_steps = self.runs_steps(&spec);
        let has_run = self.has_run_once(recorded, &spec);
        let id = ServiceId::new(derive_id_value(view, self.new.at, &[recorded.id.value()]));
        let (mut service, version) =
            Service::new(id, OperatorSettings::default().apply(spec).into(), self.new.at);
        let logins = view
            .stack_revisions(&target.name)
            .filter_map(|revision| Some(&revision.service(&recorded.name)?.registry_login));
        service.registry_login = logins.rev().find(|login| !login.0.is_empty()).cloned().unwrap_or_default();
        if !runs_steps {
            service.pre_start = None;
        }
        if has_run {
            let mut change = Transition::new(view, &service, self.new.at);
            change.mark_finished();
            service = change.service();
        }
        self.scratch.apply([Change::Create(service.into()), Change::Create(version.into())]);
    }

    /// Whether it is a migration, seed or job that has run to its end with the revision's spec.
    fn has_run_once(&self, recorded: &RecordedService, spec: &ServiceSpec) -> bool {
        let view = self.view;
        let is_awaited = || {
            let others =
                self.target.services.iter().filter_map(|other| view.release(other.id, other.spec_version));
            is_migration_among(spec, others.map(|release| &*release.spec))
        };
        // Their revision has waited for their end.
        if ((spec.mode.is_job() && spec.schedule.is_none()) || is_awaited()) && is_proven(view, self.target) {
            return true;
        }
        let Some(service) = view.service(recorded.id) else { return false };
        // A worker may exit with 0 too. That a later release keeps running shows that it is no seed.
        if service.proven != 0 && view.task_counts(service.id).running > 0 {
            return false;
        }
        match service.releases.at(recorded.spec_version) {
            Some(release) => release.run == OneTimeRun::Finished,
            // An older version has recorded nothing. It may have been a server that now exits by mistake.
            None => {
                has_finished(view, service)
                    && spec.task.container.command == service.spec.task.container.command
            }
        }
    }

    /// Whether the spec has `pre_start` steps that are not known to have succeeded.
    fn runs_steps(&self, spec: &ServiceSpec) -> bool {
        let view = self.view;
        let Some(target_spec) =
            self.target.service(&spec.name).and_then(|recorded| recorded_spec(view, recorded))
        else {
            return false;
        };
        let is_same = |other: &ServiceSpec| {
            (&other.task.container, &other.pre_start) == (&target_spec.task.container, &target_spec.pre_start)
        };
        let service = view.service_named(&spec.name);
        let current =
            service.filter(|service| service.awaited_steps().is_none()).map(|service| &service.spec);
        let proven = view.stack_revisions(&self.target.name).filter(|revision| is_proven(view, revision));
        let mut proven = proven.filter_map(|revision| recorded_spec(view, revision.service(&spec.name)?));
        let previous = service.and_then(|service| service.previous_spec.as_ref());
        let has_run_lately = current.into_iter().chain(previous).any(|spec| is_same(spec));
        !spec.pre_start.is_empty() && !has_run_lately && !proven.any(|spec| is_same(&spec))
    }

    /// Returns an existing service to its spec in the revision. The operator's settings stay, and steps or migrations that
    /// have succeeded do not run again.
    fn update(&mut self, recorded: &RecordedService, service: &Service, spec: ServiceSpec) {
        let Self { view, target, .. } = *self;
        let kept = Service { pruned: None, ..service.clone() };
        if service.pruned.is_some() {
            self.scratch.apply([Change::Update(kept.clone().into())]);
        }
        let replicas = OperatorSettings::of(&spec).replicas;
        let spec = OperatorSettings::of(&service.spec).apply(spec);
        let name = &recorded.name;
        let is_other = spec != *service.spec;
        if !service.spec.pre_start.is_empty() && spec.task.container != service.spec.task.container {
            self.warnings.push(format!(
                "changes made by the pre_start steps of {name}, such as migrations, are not undone"
            ));
        }
        let mut change = Transition::new(view, &kept, self.new.at);
        if is_other && self.runs_steps(&spec) {
            change = Transition::to(view, &kept, spec, self.new.at);
        } else if is_other {
            let has_run = self.has_run_once(recorded, &spec);
            change.set_deployed_replicas(replicas);
            change
                .roll_back(spec, format!("the stack is rolled back to revision {}", target.revision).into());
            if has_run {
                change.mark_finished();
            } else if !is_proven(view, target) {
                change.judge_as_new();
            }
            if change.service().is_finished() {
                self.warnings
                    .push(format!("{name} does not run again, and what it has changed is not undone"));
            }
        }
        change.set_deployed_replicas(replicas);
        change.set_scale_reset(ScaleReset::None);
        if is_other && self.keeps_routes && service.has_routes() {
            change.defer_exposure_until_stack_succeeds();
        }
        if is_other && self.new.cause == RevisionCause::AutomaticRollback {
            change.forget_previous_spec();
        }
        self.scratch.apply(change.changes());
    }

    /// Points a reference to the current content if its own was purged.
    fn repoint<I: Copy + PartialEq>(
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
            if !self.warnings.contains(&warning) {
                self.warnings.push(warning);
            }
            reference.id = Some(held.id);
            reference.version = held.latest();
        }
        Ok(())
    }
}
