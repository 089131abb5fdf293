//! Tells an operator's rotation of a secret from a release, and keeps it through rollbacks.

use std::collections::BTreeSet;

use skep_model::{ReleaseCause, ReleaseState, Route, Service, ServiceSpec};
use skep_store::View;

/// Whether two specs differ at most by what an operator has set, including rotated secrets.
pub fn is_same_release(view: &View, one: &ServiceSpec, other: &ServiceSpec) -> bool {
    with_rotated_secrets(view, one.clone())
        .equals_apart_from_settings(&with_rotated_secrets(view, other.clone()))
}

/// The spec without any content of a secret that an operator has replaced.
pub(crate) fn with_rotated_secrets(view: &View, mut spec: ServiceSpec) -> ServiceSpec {
    for reference in spec.secrets_mut() {
        let rotated = reference.id.and_then(|id| view.secret(id)).map_or(0, |secret| secret.last_rotation());
        reference.version = reference.version.max(rotated);
    }
    spec
}

/// Gives routes their rotated secrets, and returns the names of those. Routes always use the current content, so no rollback
/// can restore another.
pub(crate) fn keep_route_secrets(view: &View, spec: &mut ServiceSpec) -> BTreeSet<String> {
    let mut names = BTreeSet::new();
    for reference in spec.routes.iter_mut().flat_map(Route::secrets_mut) {
        let rotated = reference.id.and_then(|id| view.secret(id)).map_or(0, |secret| secret.last_rotation());
        if reference.version < rotated {
            reference.version = rotated;
            names.insert(reference.name.clone());
        }
    }
    names
}

pub(crate) fn with_rotated_configs(view: &View, mut spec: ServiceSpec) -> ServiceSpec {
    for reference in &mut spec.task.container.configs {
        let rotated = reference.id.and_then(|id| view.config(id)).map_or(0, |config| config.last_rotation());
        reference.version = reference.version.max(rotated);
    }
    spec
}

/// An earlier spec of the service, with the rotations that the service has taken since. One that has failed is left out.
pub(crate) fn keep_rotations(view: &View, service: &Service, mut earlier: ServiceSpec) -> ServiceSpec {
    if earlier.secrets().next().is_none() {
        return earlier;
    }
    let wanted = &service.releases.wanted;
    let is_rotating = wanted.cause == ReleaseCause::Rotation && wanted.state != ReleaseState::Failed;
    let accepted = match view.release(service.id, service.proven) {
        Some(proven) if !is_rotating => &proven.spec,
        _ => &service.spec,
    };
    // If it has failed for one service of the stack, it has not completed for any.
    let stack = service.spec.stack().map(|stack| view.stack_services(stack)).unwrap_or_default();
    let failed = stack.into_iter().filter(|other| {
        let wanted = &other.releases.wanted;
        (wanted.cause, wanted.state) == (ReleaseCause::Rotation, ReleaseState::Failed)
    });
    let in_use: Vec<_> = failed
        .filter_map(|other| Some(&view.release(other.id, other.proven)?.spec))
        .chain([accepted])
        .collect();
    for reference in earlier.secrets_mut() {
        let Some(secret) = reference.id.and_then(|id| view.secret(id)) else { continue };
        let versions = in_use.iter().flat_map(|spec| spec.secrets()).filter(|used| used.id == reference.id);
        let newest = versions.map(|used| used.version).min().unwrap_or(u64::MAX);
        if let Some(rotation) =
            secret.versions.iter().rfind(|version| version.rotated && version.number <= newest)
        {
            reference.version = reference.version.max(rotation.number);
        }
    }
    earlier
}
