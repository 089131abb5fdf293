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

/// A warning for each login that was sent for a registry from which the spec has no image.
pub(crate) fn unused(spec: &ServiceSpec, sent: &RegistryLogins) -> Vec<String> {
    let used: Vec<String> = spec.pulled_images().map(ImageName::registry_of).collect();
    let unused = sent.registries().filter(|registry| !used.contains(registry));
    unused
        .map(|registry| {
            format!("the login for {registry} is not used: {} has no image from that registry", spec.name)
        })
        .collect()
}

/// The login for an image's registry.
pub(crate) fn for_image(logins: &RegistryLogins, image: &str) -> Option<AuthConfig> {
    serde_json::from_slice(&logins.for_image(image).0).ok()
}
