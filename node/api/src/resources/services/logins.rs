//! Converts between the logins of requests and those that a service stores.

use skep_manager::images::RegistryLogins;
use skep_model::{ImageName, ServiceSpec};
use skep_rest::AuthConfig;

/// The logins that were sent with a spec.
pub(crate) fn sent_with<'r>(
    spec: &ServiceSpec,
    logins: impl IntoIterator<Item = &'r AuthConfig>,
) -> RegistryLogins {
    let image = &spec.task.container.image;
    let entry = |login: &AuthConfig| (login.registry(image), serde_json::to_value(login).unwrap_or_default());
    logins.into_iter().map(entry).collect()
}

/// A warning if a login was sent for a registry from which the spec has no image.
pub(crate) fn unused(spec: &ServiceSpec, login: Option<&AuthConfig>) -> Option<String> {
    let registry = login?.registry(&spec.task.container.image);
    if spec.pulled_images().any(|image| ImageName::registry_of(image) == registry) {
        return None;
    }
    Some(format!("the login for {registry} is not used: the service has no image from that registry"))
}

/// The login for an image's registry.
pub(crate) fn for_image(logins: &RegistryLogins, image: &str) -> Option<AuthConfig> {
    serde_json::from_slice(&logins.for_image(image).0).ok()
}
