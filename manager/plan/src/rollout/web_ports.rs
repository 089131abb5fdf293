//! Decides who has ports 80 and 443: a service that publishes them, or the proxies.
//!
//! They move like any other port, when the release that takes them is proven. All routes of a stack need them, so a stack keeps
//! its own web server on them until all its services with routes are proven. In the other direction, routes stay until the
//! deployment or rollback that brings such a server has succeeded.

use skep_model::protocol::WEB_PORTS;
use skep_model::{PortConfig, Protocol, ReleaseState, Service, ServiceSpec};
use skep_store::View;

pub(crate) fn is_web_port(port: &PortConfig) -> bool {
    port.protocol == Protocol::Tcp && WEB_PORTS.contains(&port.published)
}

/// The proxies listen while they have a route to serve.
pub(crate) fn proxies_have_web_ports(view: &View) -> bool {
    view.routed_services().any(|service| !service.served_routes().is_empty())
}

/// Whether the routes of a service whose release has this state have to leave the ports to a service that still publishes them.
pub(crate) fn routes_await_web_ports(view: &View, service: &Service, state: ReleaseState) -> bool {
    if service.spec.routes.is_empty() || proxies_have_web_ports(view) {
        return false;
    }
    let stack = service.spec.stack().map(|stack| view.stack_services(stack)).unwrap_or_default();
    let others = || stack.iter().map(|other| &***other).filter(|other| other.id != service.id);
    let is_published = others().chain([service]).any(|holder| holder.endpoint.ports.iter().any(is_web_port));
    let is_awaited = |other: &Service| {
        other.pruned.is_none()
            && other.has_routes()
            && !matches!(other.releases.wanted.state, ReleaseState::Proven | ReleaseState::Idle)
    };
    is_published && (state != ReleaseState::Proven || others().any(is_awaited))
}

/// Whether a rollback to these specs brings back a web server in place of the routes. That has to start before it can take over.
pub(crate) fn brings_back_web_server(view: &View, restored: &[ServiceSpec]) -> bool {
    let mut returning = restored.iter().filter(|spec| view.service_named(&spec.name).is_none());
    returning.any(|spec| spec.endpoint.ingress_ports().any(is_web_port)) && proxies_have_web_ports(view)
}
