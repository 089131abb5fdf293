//! Finds what keeps a spec from running in the swarm as it is now.

use skep_model::{ContentReference, PortConfig, PortMode, ServiceId, ServiceSpec};
use skep_store::View;

/// Names a network, secret or config that a stored spec refers to and that is gone.
pub fn missing(view: &View, spec: &ServiceSpec) -> Option<String> {
    fn gone<I: Copy>(
        kind: &str,
        all: &[ContentReference<I>],
        exists: impl Fn(I, u64) -> bool,
    ) -> Option<String> {
        let gone = all.iter().find(|own| own.id.is_some_and(|id| !exists(id, own.version)))?;
        Some(format!("{kind} {} no longer exists", gone.name))
    }
    let (task, container) = (&spec.task, &spec.task.container);
    let network =
        task.networks.iter().filter_map(|own| own.target.id()).find(|id| view.network(*id).is_none());
    let has_secret = |id, version| view.secret(id).is_some_and(|own| own.content(version).is_some());
    let has_config = |id, version| view.config(id).is_some_and(|own| own.content(version).is_some());
    network
        .map(|id| format!("network {id} no longer exists"))
        .or_else(|| gone("secret", &container.secrets, has_secret))
        .or_else(|| gone("config", &container.configs, has_config))
}

/// Names a port of the spec that another service than `own` already publishes. Ports that were allocated for an older
/// spec are being given up.
pub fn taken_port(view: &View, own: Option<ServiceId>, spec: &ServiceSpec) -> Option<String> {
    // Such a spec does not depend on other services, so their changes do not make its write outdated.
    if spec.endpoint.ports.is_empty() {
        return None;
    }
    for service in view.services().filter(|service| Some(service.id) != own) {
        let is_current = service.endpoint.spec_version == service.spec_version;
        let allocated = service.endpoint.ports.iter().filter(|_| is_current);
        let taken = allocated.chain(&service.spec.endpoint.ports);
        for port in taken {
            // Two services may publish the same port in host mode. Their tasks are then placed on different
            // nodes.
            let both_host =
                |wanted: &PortConfig| wanted.mode == PortMode::Host && port.mode == PortMode::Host;
            let clash = |wanted: &&PortConfig| wanted.clashes(port) && !both_host(wanted);
            if let Some(wanted) = spec.endpoint.ports.iter().find(clash) {
                let mode = if port.mode == PortMode::Host { "a host-published" } else { "an ingress" };
                return Some(format!(
                    "port '{}' is already in use by service '{}' ({}) as {mode} port: publish service '{}' on another port",
                    wanted.published, service.spec.name, service.id, spec.name
                ));
            }
        }
    }
    None
}
