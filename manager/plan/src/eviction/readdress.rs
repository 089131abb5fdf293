//! Takes back addresses that tasks and services must not keep.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

use skep_model::{Change, Kind, Network, NetworkId, Service, StopReason, Subnet, Timestamp};
use skep_store::View;

use crate::rounds::reconciler::{Plan, Reconciler};
use crate::tasks::replacement::evict;

/// Replaces the tasks, and drops the virtual addresses, whose address is outside their network's subnet because the
/// network was moved, or is one at which a node is reached. The allocator and the scheduler then give new ones.
#[derive(Clone, Copy, Debug, Default)]
pub struct Readdress;

impl Reconciler for Readdress {
    fn name(&self) -> &'static str {
        "readdress"
    }

    fn watches(&self) -> &'static [Kind] {
        &[Kind::Network, Kind::Node]
    }

    fn plan(&self, view: &View, now: Timestamp) -> Plan {
        let mut plan = Plan::default();
        let wrong: BTreeMap<_, _> =
            view.networks().filter_map(|network| AddressConflict::on(view, network)).collect();
        if wrong.is_empty() {
            return plan;
        }
        let why = |network: NetworkId, address| wrong.get(&network)?.why(address);
        for service in view.services() {
            if service.endpoint.vips.iter().any(|vip| why(vip.0, vip.1).is_some()) {
                let mut next = Service::clone(service);
                next.endpoint.vips.retain(|vip| why(vip.0, vip.1).is_none());
                plan.group([Change::Update(next.into())]);
            }
            for task in view.wanted_tasks(service.id).filter(|task| !task.status.state.is_ended()) {
                if plan.is_full() {
                    return plan;
                }
                if let Some(why) = task.networks.iter().find_map(|place| why(place.network, place.address)) {
                    plan.group(evict(view, now, service, task, &why));
                }
            }
        }
        plan
    }

    fn plan_since(&self, view: &View, now: Timestamp, settled: u64) -> Plan {
        if self.watches().iter().any(|kind| view.changed_at(*kind) > settled) {
            self.plan(view, now)
        } else {
            Plan::default()
        }
    }
}

/// A network on which wrong addresses are in use.
struct AddressConflict<'v> {
    name: &'v str,
    subnet: Subnet,
    /// The addresses in use at which nodes are reached.
    of_nodes: BTreeSet<Ipv4Addr>,
}

impl<'v> AddressConflict<'v> {
    /// Looks only at indexes, so that tasks are not visited while all is well.
    fn on(view: &View, network: &'v Network) -> Option<(NetworkId, Self)> {
        let id = network.id;
        let subnet = network.subnet?;
        let lowest = view.addresses_in_use(id, Ipv4Addr::UNSPECIFIED).next()?;
        let is_above = |address| !subnet.contains(address);
        let was_moved = lowest < subnet.address || view.addresses_in_use(id, subnet.last()).any(is_above);
        let singles = view.host_ranges_in(subnet).filter(|range| range.prefix_bits == 32);
        let mut of_nodes: BTreeSet<_> =
            singles.map(|range| range.address).filter(|address| view.address_in_use(id, *address)).collect();
        if !of_nodes.is_empty() {
            // A route that comes and goes must not restart tasks.
            let contacts = view.nodes().flat_map(|node| node.contact_addresses());
            of_nodes = contacts.filter(|address| of_nodes.contains(address)).collect();
        }
        (was_moved || !of_nodes.is_empty()).then(|| (id, Self { name: &network.spec.name, subnet, of_nodes }))
    }

    fn why(&self, address: Ipv4Addr) -> Option<StopReason> {
        if self.subnet.contains(address) {
            self.of_nodes.contains(&address).then_some(StopReason::AddressOfNode { address })
        } else {
            Some(StopReason::NetworkMoved { network: self.name.into(), subnet: self.subnet.to_string() })
        }
    }
}
