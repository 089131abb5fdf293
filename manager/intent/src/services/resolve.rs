//! Finds what a request for a service refers to.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use skep_model::{NetworkTarget, Service, ServiceId, ServiceSpec};
use skep_store::View;

use crate::ControlError;
use crate::contents::resolve_contents;
use crate::networks::known_network;

/// A service, and the others of its stack that a request names with it.
pub(super) fn find_together<'v>(
    view: &'v View,
    reference: &str,
    with: &[ServiceId],
) -> Result<impl Iterator<Item = &'v Service> + use<'v>, ControlError> {
    let service = view.find_service(reference)?;
    let mut all = BTreeMap::from([(service.id, &**service)]);
    for id in with {
        // The caller may have no right to know of another stack.
        let Some(other) = view.service(*id).filter(|other| other.spec.stack() == service.spec.stack()) else {
            let name = &service.spec.name;
            return Err(ControlError::NotFound(format!("service {id} not found in the stack of {name}")));
        };
        all.insert(*id, other);
    }
    Ok(all.into_values())
}

/// Replaces the names of networks, secrets and configs in a spec with their ids.
pub(crate) fn resolve_names(view: &View, mut spec: ServiceSpec) -> Result<ServiceSpec, ControlError> {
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
pub(super) fn find_unchanged<'a>(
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
pub(crate) fn check_mode(service: &Service, spec: &ServiceSpec) -> Result<(), ControlError> {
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
