//! Creates, updates, scales and removes services.

use std::collections::BTreeSet;
use std::sync::Arc;

use skep_model::{
    Change, Kind, NetworkTarget, ObjectKey, Role, Service, ServiceId, ServiceMode, ServiceSpec, TaskError,
    Timestamp, Transaction, free_name, validate_service,
};
use skep_plan::{NoRollback, RollbackOptions, RollbackTarget, Transition};
use skep_store::View;

use super::content::resolve_contents;
use super::network::known_network;
use super::port::check_ports;
use super::{ControlApi, ControlError};
use crate::access::unhidden;
use crate::images::RegistryLogins;

/// A user's request for a service.
#[derive(Clone, Debug, Default)]
pub struct ServiceRequest {
    pub spec: ServiceSpec,
    /// The service keeps its logins for other registries.
    pub logins: RegistryLogins,
}

impl From<ServiceSpec> for ServiceRequest {
    fn from(spec: ServiceSpec) -> Self {
        Self { spec, logins: RegistryLogins::default() }
    }
}

impl ControlApi {
    /// Creates a service. If the name is empty, a free one is chosen.
    ///
    /// # Errors
    /// If the spec is invalid, the name or a port is taken, or a network does not exist.
    pub async fn create_service(
        &self,
        request: impl Into<ServiceRequest>,
    ) -> Result<ServiceId, ControlError> {
        let ServiceRequest { spec, logins } = request.into();
        let mut spec = spec.normalized();
        let name_seed = spec.name.is_empty().then(|| self.env.random().id());
        if let Some(random) = name_seed {
            // Any name does for validation. A free one is chosen in the transaction.
            spec.name = free_name(random, |_| false);
        }
        validate_service(&spec)?;
        let id = ServiceId::new(self.env.random().id());
        let now = self.env.now();
        self.writer
            .change(|view| {
                let mut spec = spec.clone();
                if let Some(random) = name_seed {
                    spec.name = free_name(random, |name| view.service_named(name).is_some());
                }
                if view.service_named(&spec.name).is_some() {
                    return Err(ControlError::NameTaken { kind: Kind::Service, name: spec.name });
                }
                let spec = resolve_names(view, spec)?;
                check_ports(view, None, &spec)?;
                Ok((Transaction { changes: create_with_login(id, spec, &logins, now) }, ()))
            })
            .await?;
        Ok(id)
    }

    /// Replaces a service's spec. `version` is the one that was read; with none, the current one is replaced.
    ///
    /// # Errors
    /// If the service does not exist, the spec is invalid or has another mode, or somebody else changed the
    /// service since.
    pub async fn update_service(
        &self,
        reference: &str,
        version: Option<u64>,
        request: impl Into<ServiceRequest>,
    ) -> Result<(), ControlError> {
        let ServiceRequest { spec, logins } = request.into();
        let spec = spec.normalized();
        let now = self.env.now();
        validate_service(&spec)?;
        self.writer
            .change(|view| {
                let service = find_unchanged(view, reference, version)?;
                if spec.name != service.spec.name {
                    return Err(ControlError::Unsupported("renaming services is not supported".into()));
                }
                check_mode(service, &spec)?;
                let mut spec = resolve_names(view, spec.clone())?;
                if spec.has_same_image(&service.spec) {
                    // Otherwise another spelling would replace all tasks.
                    spec.task.container.image.clone_from(&service.spec.task.container.image);
                }
                // A caller without the role `deploy` has read the spec with its sensitive values hidden.
                let operator =
                    self.writer.call.as_ref().filter(|call| call.caller.rights.role < Role::Deploy);
                if let Some(call) = operator {
                    let what = format!("changing service {}", spec.name);
                    let denied =
                        || ControlError::Denied(call.caller.lacks(&what, Role::Deploy, service.spec.stack()));
                    spec = unhidden(&spec, &service.spec).ok_or_else(denied)?;
                }
                check_ports(view, Some(service.id), &spec)?;
                let changes = match operator {
                    Some(_) => update_spec(view, service, spec, now),
                    None => update_spec_and_login(view, service, spec, &logins, now),
                };
                Ok((Transaction { changes }, ()))
            })
            .await
    }

    /// Replaces the tasks that have ended and that the restart policy leaves down. The others keep running.
    ///
    /// # Errors
    /// If the service does not exist.
    pub async fn restart_dead_replicas(&self, reference: &str) -> Result<(), ControlError> {
        let now = self.env.now();
        self.writer
            .change(|view| {
                let changes = skep_plan::dismiss_dead_replicas(view, view.find_service(reference)?, now);
                Ok((Transaction { changes }, ()))
            })
            .await
    }

    /// Replaces the tasks of the release that runs. Unlike a forced update, it does not retry one that has failed.
    ///
    /// # Errors
    /// If the service does not exist, or its steps have failed and no release has run.
    pub async fn restart_service(&self, reference: &str) -> Result<(), ControlError> {
        let now = self.env.now();
        self.writer
            .change(|view| {
                let service = view.find_service(reference)?;
                let next = Transition::restart(view, service, now);
                if let Some(steps) = service.failed_steps()
                    && steps.holds_tasks
                    && next.service().proven == 0
                {
                    return Err(ControlError::Precondition(format!(
                        "service {} cannot be restarted, because its {}. Deploy it again to retry that",
                        service.spec.name,
                        steps.summary()
                    )));
                }
                Ok((Transaction { changes: next.changes() }, ()))
            })
            .await
    }

    /// Returns a service to its previous spec. The current one becomes the previous one if it has worked. `version` is the one
    /// that was read; with none, the current one is rolled back. Returns warnings.
    ///
    /// # Errors
    /// If the service does not exist or has no previous spec, somebody else changed it since, or a port,
    /// network or secret of the previous spec is no longer available.
    pub async fn rollback_service(
        &self,
        reference: &str,
        version: Option<u64>,
        options: RollbackOptions,
    ) -> Result<Vec<String>, ControlError> {
        let now = self.env.now();
        self.writer
            .change(|view| {
                let service = find_unchanged(view, reference, version)?;
                // The only rollback that needs no right to deploy is the rejection of a canary.
                if let Some(call) = &self.writer.call
                    && call.caller.rights.role < Role::Deploy
                {
                    if let Some(rejected) = super::route::reject_canary(service) {
                        return Ok((rejected, Vec::new()));
                    }
                    return Err(ControlError::Denied(call.caller.lacks(
                        "a rollback",
                        Role::Deploy,
                        service.spec.stack(),
                    )));
                }
                let name = &service.spec.name;
                let RollbackTarget { spec, still_restricted } =
                    skep_plan::rollback_target(view, service, options).map_err(|reason| {
                        ControlError::Precondition(match reason {
                            NoRollback::NoEarlierRelease => {
                                format!("service {name} does not have a previous spec")
                            }
                            reason => format!(
                                "service {name} was not rolled back: {reason} to skep service rollback"
                            ),
                        })
                    })?;
                let spec = resolve_names(view, spec)?;
                if let Some(gone) = skep_plan::missing_reference(view, &spec) {
                    let text = format!(
                        "service {} cannot be rolled back, because its previous spec's {gone}",
                        spec.name
                    );
                    return Err(ControlError::Precondition(text));
                }
                check_ports(view, Some(service.id), &spec)?;
                let warnings = rollback_warnings(service, &spec, &still_restricted);
                let message = "manually requested rollback".into();
                let next = if service.is_on_trial() {
                    Transition::back_after(
                        view,
                        service,
                        spec,
                        (message, TaskError::CanaryRejected.into()),
                        now,
                    )
                } else {
                    Transition::back(view, service, spec, message, now)
                };
                Ok((Transaction { changes: next.changes() }, warnings))
            })
            .await
    }

    /// Changes the number of replicas, or the number of completions of a job.
    ///
    /// # Errors
    /// If the service does not exist or is global, or the number is too large.
    pub async fn scale_service(&self, reference: &str, replicas: u64) -> Result<(), ControlError> {
        let now = self.env.now();
        self.writer
            .change(|view| {
                let service = view.find_service(reference)?;
                let mode = scaled(service.spec.mode, replicas)?;
                let spec = ServiceSpec { mode, ..ServiceSpec::clone(&service.spec) };
                validate_service(&spec)?;
                let changes =
                    if spec == *service.spec { Vec::new() } else { update_spec(view, service, spec, now) };
                Ok((Transaction { changes }, ()))
            })
            .await
    }

    /// Removes a service. Its tasks are stopped and deleted.
    ///
    /// # Errors
    /// If the service does not exist.
    pub async fn remove_service(&self, reference: &str) -> Result<ServiceId, ControlError> {
        self.writer
            .change(|view| {
                let service = view.find_service(reference)?;
                Ok((Transaction { changes: vec![removal(service)] }, service.id))
            })
            .await
    }
}

fn rollback_warnings(
    service: &Service,
    target: &ServiceSpec,
    still_restricted: &BTreeSet<String>,
) -> Vec<String> {
    let name = &service.spec.name;
    let mut warnings = Vec::new();
    // No rollback returns to a release that has failed.
    let left = service.releases.earlier.last();
    let has_left_failure = left.is_some_and(|release| release.state == skep_model::ReleaseState::Failed);
    if skep_plan::follows_rollback(service) && !has_left_failure {
        let mut text = format!(
            "the last change of {name} was a rollback, so this one returns to the release that it left ({})",
            target.task.container.image
        );
        if let Some(stack) = service.spec.stack() {
            text += &format!(". To go further back, see: skep stack history {stack}");
        }
        warnings.push(text);
    }
    for place in still_restricted {
        let kept = skep_plan::describe_kept_restriction(place, &target.routes);
        warnings.push(format!("{kept}. To lift it, deploy a version without it"));
    }
    warnings
}

/// Replaces the names of networks, secrets and configs in a spec with their ids.
pub(super) fn resolve_names(view: &View, mut spec: ServiceSpec) -> Result<ServiceSpec, ControlError> {
    for joined in &mut spec.task.networks {
        if let NetworkTarget::Name(name) = &joined.target {
            let network = known_network(view, name)?;
            if network.spec.ingress {
                let text = format!("service '{}' cannot attach to the ingress network '{name}'", spec.name);
                return Err(ControlError::Precondition(text));
            }
            joined.target = NetworkTarget::Id(network.id);
        }
    }
    refuse_network_twice(view, &spec)?;
    resolve_contents(view, &mut spec)?;
    Ok(spec)
}

fn refuse_network_twice(view: &View, spec: &ServiceSpec) -> Result<(), ControlError> {
    let mut seen = BTreeSet::new();
    let mut networks = spec.task.networks.iter().filter_map(|joined| joined.target.id());
    let Some(network) = networks.find(|id| !seen.insert(*id)).and_then(|id| view.network(id)) else {
        return Ok(());
    };
    let service = &spec.name;
    let network = &network.spec.name;
    Err(ControlError::Precondition(format!(
        "service '{service}' names network '{network}' twice: name it once"
    )))
}

/// Finds the service and checks that no user has changed it since it was read. Changes by managers do not
/// count.
fn find_unchanged<'a>(
    view: &'a View,
    reference: &str,
    version: Option<u64>,
) -> Result<&'a Arc<Service>, ControlError> {
    let service = view.find_service(reference)?;
    match version {
        Some(version) if !service.meta.is_current(version) => Err(ControlError::OutOfSequence),
        _ => Ok(service),
    }
}

/// Checks that the mode of the service stays the same.
pub(super) fn check_mode(service: &Service, spec: &ServiceSpec) -> Result<(), ControlError> {
    let before = service.spec.mode.word();
    let after = spec.mode.word();
    if before == after {
        return Ok(());
    }
    let name = &spec.name;
    Err(ControlError::Unsupported(format!(
        "service mode change is not allowed: service {name} is {before} and cannot become {after}; remove it first, or \
         give the new one another name"
    )))
}

/// The mode with another number of replicas or completions.
fn scaled(mode: ServiceMode, replicas: u64) -> Result<ServiceMode, ControlError> {
    match mode {
        ServiceMode::Replicated { .. } => Ok(ServiceMode::Replicated { replicas }),
        ServiceMode::ReplicatedJob { max_concurrent, .. } => {
            Ok(ServiceMode::ReplicatedJob { max_concurrent, total_completions: replicas })
        }
        ServiceMode::Global | ServiceMode::GlobalJob => {
            let text = "scale can only be used with replicated or replicated-job mode";
            Err(ControlError::Precondition(text.into()))
        }
    }
}

/// The changes that create a service and its first release.
fn create_with_login(
    id: ServiceId,
    spec: ServiceSpec,
    logins: &RegistryLogins,
    now: Timestamp,
) -> Vec<Change> {
    let registry_login = logins.stored_for_new(&spec);
    let (service, release) = Service::new(id, spec.into(), now);
    let service = Service { registry_login, ..service };
    vec![Change::Create(service.into()), Change::Create(release.into())]
}

/// The changes that give a service a new spec. None if the spec stays the same, unless there is a paused
/// update, which then continues, or a failed `pre_start` step, which runs again.
pub(super) fn update_spec(view: &View, service: &Service, spec: ServiceSpec, now: Timestamp) -> Vec<Change> {
    let paused = service.update.as_ref().is_some_and(|update| update.state.is_paused());
    if spec == *service.spec && !paused && service.failed_steps().is_none() {
        return super::pause::set_update_held(service, false).into_iter().collect();
    }
    Transition::to(view, service, spec, now).changes()
}

/// Like [`update_spec`], but also stores registry logins. A new login alone does not restart tasks;
/// it is used for the next pull.
fn update_spec_and_login(
    view: &View,
    service: &Service,
    spec: ServiceSpec,
    logins: &RegistryLogins,
    now: Timestamp,
) -> Vec<Change> {
    let registry_login = logins.stored_for_update(view, service, &spec);
    if registry_login == service.registry_login {
        return update_spec(view, service, spec, now);
    }
    let service = Service { registry_login, ..service.clone() };
    let changes = update_spec(view, &service, spec, now);
    if changes.is_empty() { vec![Change::Update(service.into())] } else { changes }
}

/// The change that removes a service.
pub(super) fn removal(service: &Service) -> Change {
    Change::Remove { key: ObjectKey::Service(service.id), version: service.meta.version }
}
