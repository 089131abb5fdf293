//! Gives a service another spec.

use skep_model::{
    Change, OperatorSettings, Role, Service, ServiceSpec, Timestamp, UpdateStatus, validate_service,
};
use skep_plan::Transition;
use skep_store::View;

use super::resolve::find_unchanged;
use super::{RegistryLogins, ServiceRequest, check_mode, check_ports, resolve_names};
use crate::{Context, ControlError, Finding, FindingCode, Intent};

/// Replaces a service's spec. Docker's API also scales, stops and starts services in this way.
#[derive(Clone, Debug)]
pub struct UpdateService {
    reference: String,
    version: Option<u64>,
    request: ServiceRequest,
}

impl UpdateService {
    /// `version` is the one that was read; with none, the current one is replaced.
    ///
    /// # Errors
    /// If the spec is invalid.
    pub fn new(reference: &str, version: Option<u64>, request: ServiceRequest) -> Result<Self, ControlError> {
        let spec = request.spec.normalized();
        validate_service(&spec.clone().with_setting_labels_of(&ServiceSpec::default()))?;
        Ok(Self { reference: reference.to_owned(), version, request: ServiceRequest { spec, ..request } })
    }
}

impl Intent for UpdateService {
    type Outcome = ();

    fn changes(&self, view: &View, context: Context<'_>) -> Result<(Vec<Change>, ()), ControlError> {
        let ServiceRequest { spec, logins } = &self.request;
        let service = find_unchanged(view, &self.reference, self.version)?;
        if spec.name != service.spec.name {
            return Err(ControlError::Unsupported("renaming services is not supported".into()));
        }
        check_mode(service, spec)?;
        let spec = spec.clone().with_setting_labels_of(&service.spec);
        // A static address that it keeps may not fit the rest.
        validate_service(&spec)?;
        let mut spec = resolve_names(view, spec)?;
        if spec.has_same_image(&service.spec) {
            // Otherwise another spelling would replace all tasks.
            spec.task.container.image.clone_from(&service.spec.task.container.image);
        }
        // A caller without the role `deploy` has read the spec with its sensitive values hidden.
        if let Some(operator) = context.operator() {
            let doing = format!("changing service {}", spec.name);
            let denied = || ControlError::Denied(operator.lacks(&doing, Role::Deploy, service.spec.stack()));
            spec = unhidden(&spec, &service.spec).ok_or_else(denied)?;
        }
        check_ports(view, Some(service.id), &spec)?;
        let changes = match context.operator() {
            Some(_) => update_spec(view, service, spec, context.now),
            None => update_spec_and_login(view, service, spec, logins, context.now),
        };
        Ok((changes, ()))
    }

    /// It names the settings that it changes, where a file may hide them among many.
    fn asks_for(&self, finding: &Finding) -> bool {
        finding.code == FindingCode::RiskySetting
    }
}

/// The spec that is meant by somebody who has read it with hidden values and sends it back scaled or restarted.
/// None if it is changed in another way, even to what is hidden: that would confirm a guess.
fn unhidden(sent: &ServiceSpec, current: &ServiceSpec) -> Option<ServiceSpec> {
    let operated = |spec| ServiceSpec { mode: sent.mode, ..OperatorSettings::of(sent).apply(spec) };
    (operated(current.redacted()) == *sent).then(|| operated(current.clone()))
}

/// The changes that give a service a new spec. None if the spec stays the same, unless there is a paused
/// update, which then continues, or a failed `pre_start` step, which runs again.
pub fn update_spec(view: &View, service: &Service, spec: ServiceSpec, now: Timestamp) -> Vec<Change> {
    let paused = service.update.as_ref().is_some_and(|update| update.state.is_paused());
    if spec == *service.spec && !paused && service.failed_steps().is_none() {
        return set_update_held(service, false).into_iter().collect();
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

/// The change that pauses or resumes an update in progress; none if it is so already.
pub fn set_update_held(service: &Service, held: bool) -> Option<Change> {
    let update =
        service.update.as_deref().filter(|update| update.state.is_running() && update.held != held)?;
    let update = Some(Box::new(UpdateStatus { held, ..update.clone() }));
    Some(Change::Update(Service { update, ..service.clone() }.into()))
}
