//! Invariant: nothing that is in use is missing, and no name, port or subnet is there twice.

use std::collections::BTreeSet;

use skep_store::{Reference, View};

/// Checks one manager's state.
pub(crate) fn check(view: &View) -> Result<(), String> {
    for Reference { spec, .. } in view.references().filter(Reference::is_in_use) {
        let mut networks = spec.task.networks.iter().filter_map(|joined| joined.target.id());
        if let Some(network) = networks.find(|id| view.network(*id).is_none()) {
            return Err(format!("service {} uses network {network}, which is gone", spec.name));
        }
        let mut secrets = spec.task.container.secrets.iter().filter_map(|secret| secret.id);
        if let Some(secret) = secrets.find(|id| view.secret(*id).is_none()) {
            return Err(format!("service {} uses secret {secret}, which is gone", spec.name));
        }
    }
    let services = view.services().map(|own| ("services", &own.spec.name));
    let networks = view.networks().map(|own| ("networks", &own.spec.name));
    let secrets = view.secrets().map(|own| ("secrets", &own.spec.name));
    let mut names = BTreeSet::new();
    if let Some((kind, name)) = services.chain(networks).chain(secrets).find(|name| !names.insert(*name)) {
        return Err(format!("two {kind} have the name {name}"));
    }
    let (mut ports, mut subnets) = (BTreeSet::new(), BTreeSet::new());
    let mut published = view.services().flat_map(|service| &service.spec.endpoint.ports);
    if let Some(port) = published.find(|port| !ports.insert(port.published)) {
        return Err(format!("two services publish port {}", port.published));
    }
    match view.networks().filter_map(|network| network.subnet).find(|subnet| !subnets.insert(*subnet)) {
        Some(subnet) => Err(format!("two networks have the subnet {subnet}")),
        None => Ok(()),
    }
}
