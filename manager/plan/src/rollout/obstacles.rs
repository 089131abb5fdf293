//! Finds what keeps a spec from running in the swarm as it is now.

use skep_model::{ContentReference, PortConfig, PortMode, Service, ServiceId, ServiceSpec};
use skep_store::View;

use super::web_ports::is_web_port;
use crate::rollout::release::kept_after_failure;

/// Names a network, secret or config that a stored spec refers to and that is gone.
pub fn missing_reference(view: &View, spec: &ServiceSpec) -> Option<String> {
    fn gone<'a, I: Copy + 'a>(
        kind: &str,
        mut all: impl Iterator<Item = &'a ContentReference<I>>,
        exists: impl Fn(I, u64) -> bool,
    ) -> Option<String> {
        let gone = all.find(|reference| reference.id.is_some_and(|id| !exists(id, reference.version)))?;
        Some(format!("{kind} {} no longer exists", gone.name))
    }
    let mut networks = spec.task.networks.iter().filter_map(|attachment| attachment.target.id());
    if let Some(id) = networks.find(|id| view.network(*id).is_none()) {
        return Some(format!("network {id} no longer exists"));
    }
    let has_secret = |id, version| view.secret(id).is_some_and(|secret| secret.content(version).is_some());
    let has_config = |id, version| view.config(id).is_some_and(|config| config.content(version).is_some());
    gone("secret", spec.secrets(), has_secret)
        .or_else(|| gone("config", spec.task.container.configs.iter(), has_config))
}

/// Names a port, route or static address of the spec that another service already has. `own_id` is the service that the
/// spec is for, if it exists.
pub fn taken_port(view: &View, own_id: Option<ServiceId>, spec: &ServiceSpec) -> Option<String> {
    published_twice(view, own_id, spec)
        .or_else(|| routed_twice(view, own_id, spec))
        .or_else(|| port_of_proxy(view, own_id, spec))
        .or_else(|| crate::placement::allocator::address_conflict(view, spec))
}

/// Whether the spec must keep clear of the other service's ports, routes and addresses. A service that waits to be pruned
/// leaves those to the others of its stack.
pub(crate) fn competes(view: &View, own_id: Option<ServiceId>, spec: &ServiceSpec, other: &Service) -> bool {
    let is_pruned = || other.pruned.is_some() || own_id.and_then(|id| view.service(id)?.pruned).is_some();
    Some(other.id) != own_id && !(spec.stack() == other.spec.stack() && is_pruned())
}

/// The specs whose routes and ports a service holds against one with the spec `rival`.
fn claims<'s>(
    view: &View,
    service: &'s Service,
    rival: &ServiceSpec,
) -> impl Iterator<Item = &'s ServiceSpec> + use<'s> {
    let kept = if service.spec.stack() == rival.stack() { None } else { kept_after_failure(view, service) };
    [&*service.spec].into_iter().chain(kept)
}

fn routed_twice(view: &View, own_id: Option<ServiceId>, spec: &ServiceSpec) -> Option<String> {
    spec.routes.iter().find_map(|route| {
        let others = view
            .routes_of(&route.host)
            .into_iter()
            .filter(|(service, _)| competes(view, own_id, spec, service));
        let (service, _) = others.into_iter().find(|(other, _)| {
            claims(view, other, spec).flat_map(|claim| &claim.routes).any(|taken| taken.has_same_name(route))
        })?;
        Some(format!(
            "the route {} is already used by service '{}': give service '{}' another host name or path",
            route.name(),
            service.spec.name,
            spec.name
        ))
    })
}

/// While there are routes, the proxies have ports 80 and 443 of all nodes.
fn port_of_proxy(view: &View, own_id: Option<ServiceId>, spec: &ServiceSpec) -> Option<String> {
    let web_port =
        |spec: &ServiceSpec| Some(spec.endpoint.ports.iter().find(|port| is_web_port(port))?.published);
    let is_routed = |spec: &ServiceSpec| !spec.routes.is_empty();
    if !is_routed(spec) && web_port(spec).is_none() {
        return None;
    }
    let rivals = || view.services().filter(|service| competes(view, own_id, spec, service));
    let all = || rivals().flat_map(|service| claims(view, service, spec));
    let routed = [spec].into_iter().chain(all()).find(|spec| is_routed(spec))?;
    let (publisher, port) = [spec].into_iter().chain(all()).find_map(|spec| Some((spec, web_port(spec)?)))?;
    let may_be_orphan =
        spec.stack().is_some() && publisher.stack() == routed.stack() && publisher.name != routed.name;
    let prune = if may_be_orphan { ". If one of them is no longer in the file, add --prune" } else { "" };
    Some(format!(
        "service '{}' publishes port {port}, and the routes of service '{}' need ports 80 and 443 on every node: give '{0}' a \
         route instead (x-skep: {{http: NAME}}), or publish it on another port{prune}",
        publisher.name, routed.name
    ))
}

/// Names a port of the spec that another service publishes. Ports that were allocated for an older spec do not count:
/// they are being given up.
fn published_twice(view: &View, own_id: Option<ServiceId>, spec: &ServiceSpec) -> Option<String> {
    // Such a spec does not depend on other services, so their changes do not make its write outdated.
    if spec.endpoint.ports.is_empty() {
        return None;
    }
    for service in view.services().filter(|service| competes(view, own_id, spec, service)) {
        let is_current = service.endpoint.spec_version == service.spec_version;
        let is_dynamic =
            |port: &PortConfig| service.spec.endpoint.ports.contains(&PortConfig { published: 0, ..*port });
        let allocated = service.endpoint.ports.iter().filter(|port| is_current && is_dynamic(port));
        let taken = allocated.chain(claims(view, service, spec).flat_map(|claim| &claim.endpoint.ports));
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
