//! Checks the ports that a request newly publishes, on this host.

use axum::http::StatusCode;
use skep_api_base::host::daemon::{DaemonHost, HostCheck};
use skep_api_base::http::refusal::Refusal;
use skep_api_base::views::warnings;
use skep_model::{PortConfig, ServiceSpec};
use skep_store::View;

/// Fails if this host cannot publish a port of these services, and otherwise returns warnings about them. Skips
/// ports that a service already publishes: the control API checks for conflicts between services.
pub(crate) async fn check_ports(
    host: &dyn DaemonHost,
    view: &View,
    specs: &[ServiceSpec],
) -> Result<Vec<String>, Refusal> {
    let mut new = Vec::new();
    for spec in specs {
        for port in spec.endpoint.ports.iter().filter(|port| port.published != 0 && !is_published(view, port))
        {
            if let Some(reason) = host.port_in_use(port.protocol, port.published) {
                let message = format!(
                    "service '{}' cannot publish port {}/{}: {reason}",
                    spec.name, port.published, port.protocol
                );
                return Err(Refusal::new(StatusCode::CONFLICT, message));
            }
            new.push(*port);
        }
    }
    let own = specs.iter().filter_map(warnings::of_service).chain(specs.iter().flat_map(warnings::of_spread));
    let own = own.chain(specs.iter().filter_map(warnings::of_order));
    let own: Vec<_> = own.chain(specs.iter().flat_map(warnings::of_links)).collect();
    Ok(own.into_iter().chain(firewall_warnings(host, &new).await).collect())
}

/// Warnings about ports that this host's firewall keeps closed, or that open although it does not list them.
pub(crate) async fn firewall_warnings(host: &dyn DaemonHost, ports: &[PortConfig]) -> Vec<String> {
    let is_public =
        |port: &&PortConfig| port.published != 0 && port.address.is_none_or(|address| !address.is_loopback());
    let ports = ports.iter().filter(is_public).map(|port| (port.protocol, port.published)).collect();
    let found = host.check_host(HostCheck::PublishedPorts(ports)).await;
    found.iter().map(|finding| format!("{}: {}; {}", finding.place, finding.failed, finding.fix)).collect()
}

/// Whether the swarm itself has the port. The manager then judges the conflict, and names the service.
fn is_published(view: &View, wanted: &PortConfig) -> bool {
    if view.has_routes()
        && wanted.protocol == skep_model::Protocol::Tcp
        && skep_model::protocol::WEB_PORTS.contains(&wanted.published)
    {
        return true;
    }
    view.services().any(|service| {
        let mut ports = service.endpoint.ports.iter().chain(&service.spec.endpoint.ports);
        ports.any(|port| port.published == wanted.published && port.protocol == wanted.protocol)
    })
}
