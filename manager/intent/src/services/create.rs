//! Creates a service.

use skep_model::{Change, Kind, Service, ServiceId, ServiceSpec, free_name, validate_service};
use skep_store::View;

use super::{RegistryLogins, check_ports, resolve_names};
use crate::{Context, ControlError, Intent};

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

/// Creates a service. If its name is empty, a free one is chosen.
#[derive(Clone, Debug)]
pub struct CreateService {
    request: ServiceRequest,
    id: ServiceId,
    name_seed: Option<u128>,
}

impl CreateService {
    /// # Errors
    /// If the spec is invalid.
    pub fn new(request: ServiceRequest, random: &dyn Fn() -> u128) -> Result<Self, ControlError> {
        let mut spec = request.spec.normalized();
        let name_seed = spec.name.is_empty().then(random);
        if let Some(seed) = name_seed {
            // Any name does for validation. A free one is chosen in the transaction.
            spec.name = free_name(seed, |_| false);
        }
        validate_service(&spec)?;
        Ok(Self { request: ServiceRequest { spec, ..request }, id: ServiceId::new(random()), name_seed })
    }
}

impl Intent for CreateService {
    type Outcome = ServiceId;

    fn changes(&self, view: &View, context: Context<'_>) -> Result<(Vec<Change>, ServiceId), ControlError> {
        let mut spec = self.request.spec.clone();
        if let Some(seed) = self.name_seed {
            spec.name = free_name(seed, |name| view.service_named(name).is_some());
        }
        if view.service_named(&spec.name).is_some() {
            return Err(ControlError::NameTaken { kind: Kind::Service, name: spec.name });
        }
        let spec = resolve_names(view, spec)?;
        check_ports(view, None, &spec)?;
        let registry_login = self.request.logins.stored_for_new(&spec);
        let (service, release) = Service::new(self.id, spec.into(), context.now);
        let service = Service { registry_login, ..service };
        Ok((vec![Change::Create(service.into()), Change::Create(release.into())], self.id))
    }
}
