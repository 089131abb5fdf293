//! The registry logins of a service. A login belongs to one registry, and a node gets only the one for the image that it
//! has to pull.
//!
//! They are stored as a JSON object whose key `registries` has the logins by registry. Versions before 0.6 stored only the
//! login for the service's own image.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use serde_json::{Map, Value};
use skep_model::{Content, ImageName, Service, ServiceSpec};
use skep_store::View;

const BY_REGISTRY: &str = "registries";

/// Docker's `AuthConfig` for each registry. Registries are spelled as by [`ImageName::registry_at`].
#[derive(Clone, Default, PartialEq, Eq)]
pub struct RegistryLogins(BTreeMap<String, Value>);

impl RegistryLogins {
    /// The logins that a service has.
    pub fn of(service: &Service) -> Self {
        if service.registry_login.0.is_empty() {
            return Self::default();
        }
        let Ok(Value::Object(mut stored)) = serde_json::from_slice(&service.registry_login.0) else {
            return Self::default();
        };
        if let Some(Value::Object(logins)) = stored.remove(BY_REGISTRY) {
            return Self(logins.into_iter().collect());
        }
        let registry = registry_of_single_login(&stored, service);
        registry.map(|registry| (registry, Value::Object(stored))).into_iter().collect()
    }

    /// The login for an image's registry, as JSON. Empty if there is none.
    pub fn for_image(&self, image: &str) -> Content {
        if self.0.is_empty() {
            return Content::default();
        }
        let login = self.0.get(&ImageName::registry_of(image));
        login.map(|login| Content(login.to_string().into_bytes())).unwrap_or_default()
    }

    /// The registries for which there is a login.
    pub fn registries(&self) -> impl Iterator<Item = &String> {
        self.0.keys()
    }

    /// What a new service stores of these logins.
    pub(crate) fn stored_for_new(&self, spec: &ServiceSpec) -> Content {
        self.clone().used_by([spec]).stored()
    }

    /// What a service stores when it gets `spec` and these logins. It keeps its other logins while a rollback may need them.
    pub(crate) fn stored_for_update(&self, view: &View, service: &Service, spec: &ServiceSpec) -> Content {
        let before = Self::of(service);
        let mut all = before.clone();
        all.0.extend(self.0.clone());
        if all == before && spec.pulled_images().eq(service.spec.pulled_images()) {
            return service.registry_login.clone();
        }
        let releases = view.service_releases(service.id).map(|release| &*release.spec);
        let specs = releases.chain(service.previous_spec.as_deref()).chain([&*service.spec, spec]);
        all.used_by(specs).stored()
    }

    fn used_by<'s>(mut self, specs: impl IntoIterator<Item = &'s ServiceSpec>) -> Self {
        let images = specs.into_iter().flat_map(ServiceSpec::pulled_images);
        let registries: BTreeSet<String> = images.map(ImageName::registry_of).collect();
        self.0.retain(|registry, _| registries.contains(registry));
        self
    }

    fn stored(self) -> Content {
        if self.0.is_empty() {
            return Content::default();
        }
        Content(serde_json::json!({ BY_REGISTRY: self.0 }).to_string().into_bytes())
    }
}

/// The registry of the login that an older version has stored. None if it names none and the service has changed
/// registries, because it may then be for either.
fn registry_of_single_login(login: &Map<String, Value>, service: &Service) -> Option<String> {
    if let Some(address) = login.get("serveraddress").and_then(Value::as_str) {
        return Some(ImageName::registry_at(address));
    }
    let registry = |spec: &ServiceSpec| ImageName::registry_of(&spec.task.container.image);
    let current = registry(&service.spec);
    let has_moved = service.previous_spec.as_deref().is_some_and(|previous| registry(previous) != current);
    (!has_moved).then_some(current)
}

impl FromIterator<(String, Value)> for RegistryLogins {
    fn from_iter<I: IntoIterator<Item = (String, Value)>>(logins: I) -> Self {
        Self(logins.into_iter().collect())
    }
}

impl fmt::Debug for RegistryLogins {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_set().entries(self.0.keys()).finish()
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use skep_model::{ServiceId, Timestamp};

    use super::*;

    fn spec(image: &str) -> ServiceSpec {
        let mut spec = ServiceSpec::default();
        spec.task.container.image = image.into();
        spec
    }

    #[test]
    fn the_login_of_an_older_version_goes_only_to_its_registry() {
        let receivers = |login: Value, previous: &str, current: &str| {
            let (new, _) = Service::new(ServiceId::new(1), spec(current).into(), Timestamp::from_nanos(1));
            let registry_login = Content(login.to_string().into_bytes());
            let service = Service { registry_login, previous_spec: Some(spec(previous).into()), ..new };
            ["ghcr.io/web", "nginx"].map(|image| !RegistryLogins::of(&service).for_image(image).0.is_empty())
        };
        let named = json!({ "password": "x", "serveraddress": "https://ghcr.io" });
        assert_eq!(receivers(named, "ghcr.io/web", "nginx"), [true, false]);
        assert_eq!(receivers(json!({ "password": "x" }), "ghcr.io/web:1", "ghcr.io/web:2"), [true, false]);
        assert_eq!(receivers(json!({ "password": "x" }), "ghcr.io/web", "nginx"), [false, false]);
    }

    #[test]
    fn unused_logins_are_not_stored() {
        let logins = ["ghcr.io", "quay.io"].map(|host| (host.to_owned(), json!({ "password": host })));
        let stored = RegistryLogins::from_iter(logins).stored_for_new(&spec("ghcr.io/web"));
        let expected = json!({ "registries": { "ghcr.io": { "password": "ghcr.io" } } });
        assert_eq!(serde_json::from_slice::<Value>(&stored.0).unwrap(), expected);
    }
}
