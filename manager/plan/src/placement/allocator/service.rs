//! Allocates virtual addresses and published ports for services.

use std::sync::Arc;

use skep_model::{Change, EndpointMode, NetworkId, Object, PortConfig, Service, ServiceEndpoint};
use skep_store::View;

use super::addresses::Addresses;
use super::ports::Ports;
use crate::rollout::release::PortsInForce;
use crate::rounds::reconciler::Plan;

pub(super) fn plan(view: &View, addresses: &mut Addresses<'_>, plan: &mut Plan) {
    let ingress = view.ingress().map(|network| network.id);
    let in_force = PortsInForce::new(view);
    let is_due = |service: &&Arc<Service>| {
        lacks_something(service, ingress) || !publishes(service, &in_force.of(service))
    };
    let services: Vec<_> = view.services().filter(is_due).collect();
    if services.is_empty() {
        return;
    }
    let mut ports = Ports::new(view);
    for service in services.iter() {
        ports.release(service);
    }
    for service in services {
        let endpoint =
            allocate(view, service, ingress, addresses, ports.assign(service, &in_force.of(service)), plan);
        if endpoint != service.endpoint {
            let allocated = Service { endpoint, ..Service::clone(service) };
            plan.group([Change::Update(Object::Service(Arc::new(allocated)))]);
        }
    }
}

/// Whether exactly these ports are allocated to it.
fn publishes(service: &Service, wanted: &[PortConfig]) -> bool {
    let is_allocated = |(allocated, wanted): (&PortConfig, &PortConfig)| {
        allocated == wanted || PortConfig { published: 0, ..*allocated } == *wanted
    };
    service.endpoint.ports.len() == wanted.len()
        && service.endpoint.ports.iter().zip(wanted).all(is_allocated)
}

/// Whether its endpoint was allocated for another spec, lacks an address, or has one too many.
fn lacks_something(service: &Service, ingress: Option<NetworkId>) -> bool {
    service.endpoint.spec_version != service.spec_version
        || networks(service, ingress).any(|network| service.endpoint.vip(network).is_none())
        || (service.endpoint.vips.len() > networks(service, ingress).count() && !service.has_open_update())
}

/// The networks on which it needs a virtual address. One on the ingress network leads nowhere, but service
/// discoveries recognize services with published ports by it, as in Docker.
fn networks(service: &Service, ingress: Option<NetworkId>) -> impl Iterator<Item = NetworkId> {
    let attachments = match service.spec.endpoint.mode {
        EndpointMode::Vip => service.spec.task.networks.as_slice(),
        EndpointMode::Dnsrr => &[],
    };
    let mut specs = [&service.spec].into_iter().chain(service.spec_before());
    let is_published = specs.any(|spec| spec.endpoint.ingress_ports().next().is_some() || spec.is_proxied());
    let attached = attachments.iter().filter_map(|attachment| attachment.target.id());
    attached.chain(if is_published { ingress } else { None })
}

fn allocate(
    view: &View,
    service: &Service,
    ingress: Option<NetworkId>,
    addresses: &mut Addresses<'_>,
    ports: Result<Vec<PortConfig>, String>,
    plan: &mut Plan,
) -> ServiceEndpoint {
    let mut endpoint = ServiceEndpoint { spec_version: service.spec_version, ..ServiceEndpoint::default() };
    match ports {
        Ok(ports) => endpoint.ports = ports,
        Err(reason) => endpoint.error = reason,
    }
    for network in networks(service, ingress) {
        match service.endpoint.vip(network).map_or_else(|| addresses.take(network), Ok) {
            Ok(address) => endpoint.vips.push((network, address)),
            Err(shortage) => {
                shortage.wake(plan);
                endpoint.error = shortage.error(addresses.name(network)).to_string();
            }
        }
    }
    // Clients still reach the proven release on the networks that the wanted one leaves.
    if let Some(proven) = view.release(service.id, service.proven)
        && service.has_open_update()
    {
        let left =
            proven.spec.task.networks.iter().filter_map(|attachment| attachment.target.id()).filter(|id| {
                service.spec.task.networks.iter().all(|attachment| attachment.target.id() != Some(*id))
            });
        endpoint.vips.extend(left.filter_map(|id| Some((id, service.endpoint.vip(id)?))));
    }
    endpoint
}
