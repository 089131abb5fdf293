//! Allocates subnets for networks, and moves networks out of the way of the nodes' addresses and routes.

use skep_model::{Change, Cluster, ClusterSpec, Network, Subnet, Timestamp};
use skep_store::View;

use super::addresses::Addresses;
use super::ingress;
use super::pools::{self, Distance};
use super::search::SubnetSearch;
use crate::rounds::reconciler::Plan;

/// The networks that overlap an address or route of a node, each with its subnet. Those that the allocator is about
/// to move are left out.
pub fn overlapping(view: &View, now: Timestamp) -> Vec<(Network, Subnet)> {
    let mut addresses = Addresses::new(view, now);
    plan(view, now, &mut addresses, &mut Plan::default());
    let placed = addresses.networks().filter_map(|network| Some((network, network.subnet?)));
    let found =
        placed.filter(|(network, subnet)| !network.removing && !Distance::Clear.is_kept(view, *subnet));
    found.map(|(network, subnet)| (network.clone(), subnet)).collect()
}

/// The changes that move networks into the pools of `spec`: those that are outside them or overlap an address or
/// route of a node, unless the user chose their subnet.
///
/// # Errors
/// The name of a network for which the pools have no room.
pub fn relocations(view: &View, now: Timestamp, spec: &ClusterSpec) -> Result<Vec<Change>, String> {
    let mut addresses = Addresses::new(view, now);
    let mut search = SubnetSearch::new(view, now, spec);
    let is_inside =
        |subnet: Subnet| spec.address_pools.iter().any(|pool| subnet.widened(pool.prefix_bits) == *pool);
    let is_misplaced = |subnet| !is_inside(subnet) || !Distance::Clear.is_kept(view, subnet);
    for network in movable(&addresses, |network| network.subnet.is_some_and(is_misplaced)) {
        let is_placed = search.give_clear(&mut addresses, &network)
            || network.subnet.is_some_and(is_inside) && pools::pools_are_covered(view, spec)
            || search.give_covered(&mut addresses, &network);
        if !is_placed {
            return Err(network.spec.name);
        }
    }
    if let Some(cluster) = view.cluster() {
        addresses.give_subnets6(cluster.id);
    }
    Ok(addresses.into_changes())
}

pub(super) fn plan(view: &View, now: Timestamp, addresses: &mut Addresses<'_>, plan: &mut Plan) {
    let mut spec = view.cluster().map(|cluster| cluster.spec.clone()).unwrap_or_default();
    if let Some((cluster, switched)) = view.cluster().zip(pools::switched(view, &spec)) {
        plan.group([Change::Update(Cluster { spec: switched.clone(), ..Cluster::clone(cluster) }.into())]);
        spec = switched;
    }
    give_subnets(view, now, &spec, addresses, plan);
    ingress::grow(view, now, &spec, addresses, plan);
    // This includes the ingress network of a swarm that was created before IPv6 was supported.
    if let Some(cluster) = view.cluster() {
        addresses.give_subnets6(cluster.id);
    }
}

fn give_subnets(
    view: &View,
    now: Timestamp,
    spec: &ClusterSpec,
    addresses: &mut Addresses<'_>,
    plan: &mut Plan,
) {
    let without_subnet = addresses.networks().filter(|network| network.subnet.is_none());
    let chosen: Vec<_> =
        without_subnet.filter_map(|network| Some((network.spec.subnet?, network.clone()))).collect();
    // A network that nothing uses can move without disturbing anybody.
    let open = movable(addresses, |network| {
        let is_in_the_way =
            |subnet| view.address_count(network.id) == 0 && !Distance::Clear.is_kept(view, subnet);
        network.subnet.is_none_or(is_in_the_way)
    });
    if chosen.is_empty() && open.is_empty() {
        return;
    }
    let mut search = SubnetSearch::new(view, now, spec);
    // Subnets requested by users come first, so that no other network gets them.
    for (subnet, network) in chosen {
        if !search.give(addresses, &network, subnet) {
            tracing::warn!(network = network.spec.name, %subnet, "the requested subnet is in use by another network");
        }
    }
    for network in open {
        let is_placed = search.give_clear(addresses, &network)
            || network.subnet.is_some()
            || search.give_covered(addresses, &network);
        if !is_placed {
            tracing::warn!(network = network.spec.name, "the address pools have no free subnet");
        }
    }
    if let Some(end) = search.wake_at {
        plan.wake(end);
    }
}

/// The wanted networks among those whose subnet the user left open. The ingress network comes first, because it is
/// the largest.
fn movable(addresses: &Addresses<'_>, wanted: impl Fn(&Network) -> bool) -> Vec<Network> {
    let all = addresses.networks().filter(|network| network.spec.subnet.is_none() && wanted(network));
    let mut all: Vec<_> = all.cloned().collect();
    all.sort_by_key(|network| !network.spec.ingress);
    all
}
