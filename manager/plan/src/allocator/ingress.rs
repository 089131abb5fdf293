//! Lets the ingress network grow when it is nearly full.
//!
//! Its subnet doubles and keeps its first address, so running tasks keep their addresses. They also keep their
//! route to the smaller subnet. That is enough here, because tasks do not call each other on this network. It is
//! why other networks cannot grow in this way.

use std::net::Ipv4Addr;

use skep_model::{Network, Subnet, Timestamp, limits};
use skep_store::View;

use super::addresses::Addresses;
use crate::reconciler::Plan;

pub(super) fn grow(view: &View, now: Timestamp, addresses: &mut Addresses<'_>, plan: &mut Plan) {
    let Some((ingress, subnet, room)) = room(view, addresses) else { return };
    let id = ingress.id;
    if subnet.prefix_bits <= room.prefix_bits || !addresses.is_nearly_full(id) {
        return;
    }
    let added = next_to(subnet);
    if has_node(view, added) {
        return;
    }
    match view.resting_within(added, now).map(|(_, end)| end).max() {
        Some(end) => plan.wake(end),
        None => addresses.set_subnet(id, Subnet { prefix_bits: subnet.prefix_bits - 1, ..subnet }),
    }
}

/// The ingress network, its subnet, and the largest one that it may get: at most half of its pool. None if a user
/// has chosen its addresses, or another network is in its way.
pub(super) fn room<'a>(view: &View, addresses: &'a Addresses<'_>) -> Option<(&'a Network, Subnet, Subnet)> {
    let ingress = addresses.networks().find(|network| network.spec.ingress)?;
    let subnet =
        ingress.subnet.filter(|_| ingress.spec.subnet.is_none() && ingress.spec.subnet6.is_none())?;
    let pool = view.cluster()?.spec.address_pools.iter().find(|pool| pool.address == subnet.address)?;
    let prefix_bits = limits::INGRESS_PREFIX_BITS_GROWN.max(pool.prefix_bits + 1);
    let is_blocked =
        addresses.networks().filter_map(|other| other.subnet).any(|other| other.overlaps(next_to(subnet)));
    (!is_blocked).then_some((ingress, subnet, Subnet { prefix_bits, ..subnet }))
}

/// The addresses that a subnet gains when it doubles.
fn next_to(subnet: Subnet) -> Subnet {
    Subnet { address: Ipv4Addr::from_bits(subnet.last().to_bits().wrapping_add(1)), ..subnet }
}

/// Whether a host has its own address in the range. Containers could no longer reach it.
fn has_node(view: &View, range: Subnet) -> bool {
    let mut own = view.nodes().flat_map(|node| [&node.status.address, &node.description.data_path_address]);
    own.any(|address| address.parse().is_ok_and(|address| range.contains(address)))
}
