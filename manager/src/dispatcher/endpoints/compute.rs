//! Computes the entries of endpoint tables from the store.

use std::collections::BTreeSet;
use std::sync::Arc;

use skep_model::{
    AttachedNetwork, Attachment, AttachmentId, Backend, Balance, EndpointNetwork, EndpointService, NetworkId,
    NodeId, PortConfig, PortMode, PublishedPort, Service, ServiceId, Task, TaskId, TaskState, Timestamp, Vip,
};
use skep_plan::{last_spec, reached_spec};
use skep_store::View;

use super::audience::Audience;

/// A standalone container as a service, and as its only backend. This way nodes can find it by name and reach
/// it. None while it has no addresses.
pub(super) fn attached(view: &View, attachment: &Attachment) -> Option<(EndpointService, Backend)> {
    if !attachment.is_ready() {
        return None;
    }
    let addresses = attachment.places.iter().filter_map(|place| Some((place.network, place.address?)));
    let backend = Backend {
        task: TaskId::new(attachment.id.value()),
        name: attachment.name.as_str().into(),
        node: attachment.node,
        addresses: addresses.collect(),
        ready: view.node(attachment.node).is_some_and(|node| node.may_be_up()),
        standby: false,
    };
    // Without a virtual address, its names resolve to the backend itself.
    let vip = |place: &AttachedNetwork| Vip {
        network: place.network,
        address: None,
        aliases: place.aliases.clone(),
    };
    let endpoint = EndpointService {
        id: attached_id(attachment.id),
        name: attachment.name.clone(),
        vips: attachment.places.iter().map(vip).collect(),
        published: Vec::new(),
        backends: Vec::new(),
        by_source: false,
        prefer_local: false,
        slot_prefixes: Vec::new(),
    };
    Some((endpoint, backend))
}

/// The id under which a standalone container appears among the services.
pub(super) fn attached_id(id: AttachmentId) -> ServiceId {
    ServiceId::new(id.value())
}

/// The nodes that are told about the standalone container.
pub(super) fn attached_audience(attachment: &Attachment) -> Audience {
    Audience { networks: attachment.places.iter().map(|place| place.network).collect(), everybody: false }
}

/// The service with this id. One that was removed keeps its names while its tasks serve dependants that are finishing, but has no
/// virtual addresses and ports any more.
pub(super) fn service(view: &View, id: ServiceId) -> Option<Arc<Service>> {
    if view.owner(id).is_some() {
        return view.service(id).cloned();
    }
    let spec = last_spec(view, id).filter(|spec| !spec.mode.is_job() && spec.stack().is_some())?;
    let serves = view.wanted_tasks(id).any(|task| has_started(task));
    serves.then(|| Arc::new(Service::new(id, Arc::clone(spec), Timestamp::NEVER).0))
}

/// The nodes that are told about the service.
pub(super) fn audience(view: &View, service: &Service) -> Audience {
    let networks = service
        .spec
        .task
        .networks
        .iter()
        .chain(&reached_spec(view, service).task.networks)
        .filter_map(|attachment| attachment.target.id());
    Audience {
        networks: networks.collect(),
        everybody: ingress_ports(service).next().is_some() || service.is_proxied(),
    }
}

/// The UDP port of the tunnel; 0 means the default.
pub(super) fn tunnel_port(view: &View) -> u16 {
    view.cluster().map_or(0, |cluster| cluster.spec.data_path_port)
}

/// The ingress network, and the networks of all tasks and standalone containers that are or will be on the
/// node.
pub(super) fn networks_of(view: &View, node: NodeId) -> BTreeSet<NetworkId> {
    let places = view.node_networks(node);
    let attached = view.node_attachments(node).flat_map(|own| own.places.iter().map(|place| place.network));
    places.chain(attached).chain(view.ingress().map(|network| network.id)).collect()
}

/// A network as described to nodes; none while it has no subnet.
pub(in crate::dispatcher) fn endpoint_network(view: &View, id: NetworkId) -> Option<EndpointNetwork> {
    let network = view.network(id)?;
    Some(EndpointNetwork {
        id,
        name: network.spec.name.clone(),
        subnet: network.subnet?,
        subnet6: network.subnet6,
        internal: network.spec.internal,
        encrypted: network.spec.encrypted
            || view.cluster().is_some_and(|cluster| cluster.spec.encrypt_networks),
    })
}

fn ingress_ports(service: &Service) -> impl Iterator<Item = &PortConfig> {
    service.endpoint.ports.iter().filter(|port| port.mode == PortMode::Ingress)
}

/// The service without its backends.
pub(super) fn endpoint(view: &View, service: &Service) -> EndpointService {
    let reached = reached_spec(view, service);
    let target =
        |port: &PortConfig| reached.endpoint.ports.iter().find(|it| it.clashes(port)).unwrap_or(port).target;
    // The labels were validated before they were stored.
    let balance = Balance::of(&service.spec.labels).unwrap_or_default();
    let vips = reached.task.networks.iter().filter_map(|attachment| {
        let network = attachment.target.id()?;
        let address = service.endpoint.vips.iter().find(|vip| vip.0 == network).map(|vip| vip.1);
        Some(Vip {
            network,
            address,
            aliases: [attachment.aliases.clone(), reached.container_names()].concat(),
        })
    });
    let published = ingress_ports(service).map(|port| PublishedPort {
        protocol: port.protocol,
        published: port.published,
        target: target(port),
        address: port.address,
    });
    EndpointService {
        id: service.id,
        name: service.spec.name.clone(),
        vips: vips.collect(),
        published: published.collect(),
        backends: Vec::new(),
        by_source: balance.by_source,
        prefer_local: balance.prefer_local,
        slot_prefixes: if reached.is_single() { Vec::new() } else { reached.slot_prefixes() },
    }
}

/// The task as a backend; none if nobody is to reach it. It gets new connections if it is wanted and its node is
/// available. A task that is about to stop remains a backend, so that its open connections continue.
pub(super) fn backend(view: &View, service: &Service, task: &Task) -> Option<Backend> {
    let serves = match task.status.state {
        TaskState::Running => true,
        TaskState::Starting if service.spec.conventions().reaches_starting_tasks => {
            leads_to_starting(view, service)
        }
        _ => return None,
    };
    if has_lost_address(view, service, task) {
        return None;
    }
    let ready = serves && task.is_wanted() && view.node(task.node?).is_some_and(|node| node.may_be_up());
    Some(Backend {
        task: task.id,
        name: format!("{}.{}.{}", service.spec.name, task.slot, task.id).into(),
        node: task.node?,
        addresses: task.networks.iter().map(|place| (place.network, place.address)).collect(),
        ready,
        standby: skep_plan::is_on_standby(view, task) || (ready && starts_beside_standby(view, task)),
    })
}

/// Whether the task is not healthy yet, and the one that it replaces may still serve.
fn starts_beside_standby(view: &View, task: &Task) -> bool {
    if task.status.state != TaskState::Starting {
        return false;
    }
    let predecessor = task.restarts.as_ref().and_then(|history| view.task(history.replaces?));
    predecessor.is_some_and(|old| skep_plan::is_on_standby(view, old))
}

/// Whether connections go to tasks that are not healthy yet, because there are no others. They may need their peers to become so.
pub(super) fn leads_to_starting(view: &View, service: &Service) -> bool {
    service.spec.conventions().reaches_starting_tasks && view.task_counts(service.id).running == 0
}

/// Whether its static address has passed to a successor while its node was down.
fn has_lost_address(view: &View, service: &Service, task: &Task) -> bool {
    let has_same = |next: &Task| next.networks.iter().any(|place| task.networks.contains(place));
    !task.is_wanted()
        && service.spec.static_addresses().next().is_some()
        && view.wanted_tasks(service.id).any(|next| has_started(next) && has_same(next))
}

/// Only such a task can be a backend.
pub(super) fn has_started(task: &Task) -> bool {
    matches!(task.status.state, TaskState::Starting | TaskState::Running)
}
