//! Static addresses (`ipv4_address`): nobody else gets one, and a service's tasks have it one after the other.
//!
//! While the old task has the address, its successor is prepared with another one. That shows whether its image and mounts
//! work before the old task stops. It never starts: the restart supervisor replaces it with a task that has the address.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;

use skep_model::{NetworkId, NodeId, Service, ServiceSpec, Task, TaskError, TaskNetwork, TaskState};
use skep_store::View;

use crate::rollout::obstacles::competes;
use crate::tasks::slots::{in_same_slot, may_be_running};

/// The static addresses of all services.
pub(super) fn reserved(view: &View) -> BTreeSet<Ipv4Addr> {
    view.services().flat_map(|service| reserved_by(view, service)).collect()
}

/// The proven release may need its addresses again.
fn reserved_by<'v>(view: &'v View, service: &'v Service) -> impl Iterator<Item = Ipv4Addr> {
    let has_older_release = service.proven != 0 && service.proven != service.spec_version;
    let proven = if has_older_release { view.release(service.id, service.proven) } else { None };
    service
        .spec
        .static_addresses()
        .chain(proven.into_iter().flat_map(|release| release.spec.static_addresses()))
}

/// Why the service cannot have its static addresses; none if it can.
pub(crate) fn address_conflict(view: &View, spec: &ServiceSpec) -> Option<String> {
    let mut networks = BTreeSet::new();
    spec.static_addresses().find_map(|address| {
        let problem = match network_for_address(view, spec, address) {
            Ok(place) if networks.insert(place.network) => return None,
            Ok(_) => "it has another one on that network".to_owned(),
            Err(problem) => problem,
        };
        Some(format!("service {} cannot have the address {address}: {problem}", spec.name))
    })
}

/// The static addresses of a task that is about to get a node, or why it has to wait.
pub(crate) fn static_places(view: &View, task: &Task) -> Result<Vec<TaskNetwork>, TaskError> {
    let Some(spec) = view.task_spec(task) else { return Ok(Vec::new()) };
    let is_kept_by_predecessor = |address| view.wanted_tasks(task.service).any(|old| holds(old, address));
    if task.desired == TaskState::Ready && spec.static_addresses().any(is_kept_by_predecessor) {
        return Ok(Vec::new());
    }
    let take = |address| {
        if let Some(holder) = view
            .service_tasks(task.service)
            .find(|other| holds(other, address) && may_be_running(view, other))
        {
            return Err(TaskError::AddressHeldByTask { task: holder.id, address });
        }
        // Only one task of a slot is told to start. One that is merely prepared must not take the address from it.
        if task.desired == TaskState::Ready {
            return Err(TaskError::WaitingForTurn);
        }
        network_for_address(view, spec, address)
            .map_err(|detail| TaskError::AddressUnusable { address, detail })
    };
    spec.static_addresses().map(take).collect()
}

/// Whether the task was prepared with other addresses than its static ones.
pub(crate) fn lacks_static_address(view: &View, task: &Task) -> bool {
    task.is_assigned()
        && view
            .task_spec(task)
            .is_some_and(|spec| spec.static_addresses().any(|address| !holds(task, address)))
}

/// The node that has prepared such a task in place of this one, and so has its image.
pub(crate) fn prepared_node(view: &View, task: &Task) -> Option<NodeId> {
    if task.restarts.is_none() || view.task_spec(task)?.static_addresses().next().is_none() {
        return None;
    }
    let mut same = in_same_slot(view, task).filter(|other| other.spec_version == task.spec_version);
    same.find(|other| other.status.state == TaskState::Ready && lacks_static_address(view, other))?.node
}

/// The network on which the service can have this static address, or why it cannot.
fn network_for_address(view: &View, spec: &ServiceSpec, address: Ipv4Addr) -> Result<TaskNetwork, String> {
    let mut networks =
        spec.task.networks.iter().filter_map(|attachment| view.network(attachment.target.id()?));
    let (network, subnet) = networks
        .find_map(|network| Some((network, network.spec.subnet.filter(|subnet| subnet.contains(address))?)))
        .ok_or("none of its networks was created with a subnet that contains it")?;
    let own_id = view.service_named(&spec.name).map(|service| service.id);
    let mut others = view.services().filter(|other| competes(view, own_id, spec, other));
    let holder = || {
        own_id
            .into_iter()
            .flat_map(|id| view.service_tasks(id))
            .chain(view.tasks())
            .find(|task| holds(task, address))
    };
    let will_leave = |task: &Task| {
        Some(task.service) == own_id
            || view.task_spec(task).is_none_or(|spec| spec.static_addresses().any(|fixed| fixed == address))
    };
    if address == subnet.address
        || address == subnet.last()
        || Some(address) == network.spec.gateway.or(subnet.host(1))
    {
        Err(format!("network {} needs it for itself", network.spec.name))
    } else if view.host_ranges_in(subnet).any(|range| range.prefix_bits == 32 && range.address == address) {
        Err("a node or its router has it".into())
    } else if let Some(other) =
        others.find(|other| other.spec.static_addresses().any(|taken| taken == address))
    {
        Err(format!("service {} has it", other.spec.name))
    } else if view.address_in_use(network.id, address) && !holder().is_some_and(|task| will_leave(task)) {
        Err(format!(
            "it is in use; choose one that \"skep network inspect -v {}\" does not list",
            network.spec.name
        ))
    } else {
        Ok(TaskNetwork { network: network.id, address })
    }
}

/// Whether anything but an earlier task of this one's service has the address.
pub(super) fn is_taken(view: &View, task: &Task, network: NetworkId, address: Ipv4Addr) -> bool {
    view.address_in_use(network, address)
        && !view.service_tasks(task.service).any(|earlier| holds(earlier, address))
}

fn holds(task: &Task, address: Ipv4Addr) -> bool {
    !task.status.state.is_ended() && task.networks.iter().any(|place| place.address == address)
}
