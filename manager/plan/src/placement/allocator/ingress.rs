//! Lets the ingress network grow when it is nearly full.
//!
//! Its subnet doubles and keeps its first address, so running tasks keep their addresses. They also keep their
//! route to the smaller subnet. That is enough here, because tasks do not call each other on this network. It is
//! why other networks cannot grow in this way.

use std::net::Ipv4Addr;

use skep_model::{ClusterSpec, Network, Subnet, Timestamp, limits};
use skep_store::View;

use super::addresses::Addresses;
use super::pools::Distance;
use crate::rounds::reconciler::Plan;

pub(super) fn grow(
    view: &View,
    now: Timestamp,
    spec: &ClusterSpec,
    addresses: &mut Addresses<'_>,
    plan: &mut Plan,
) {
    let Some((ingress, subnet, room)) = room(spec, addresses) else { return };
    let id = ingress.id;
    if subnet.prefix_bits <= room.prefix_bits || !addresses.is_nearly_full(id) {
        return;
    }
    let added = next_to(subnet);
    if !Distance::Clear.is_kept(view, added) {
        return;
    }
    match view.resting_within(added, now).map(|(_, end)| end).max() {
        Some(end) => plan.wake(end),
        None => addresses.set_subnet(id, Subnet { prefix_bits: subnet.prefix_bits - 1, ..subnet }),
    }
}

/// The ingress network, its subnet, and the largest one that it may get: at most half of its pool. None if a user
/// has chosen its addresses, or another network is in its way.
pub(super) fn room<'a>(
    spec: &ClusterSpec,
    addresses: &'a Addresses<'_>,
) -> Option<(&'a Network, Subnet, Subnet)> {
    let ingress = addresses.networks().find(|network| network.spec.ingress)?;
    if ingress.spec.subnet.is_some() || ingress.spec.subnet6.is_some() {
        return None;
    }
    let subnet = ingress.subnet?;
    let pool = spec.address_pools.iter().find(|pool| pool.contains(subnet.address))?;
    // It keeps its first address, so it can double only as long as that is the first one of the larger subnet.
    let prefix_bits =
        (grown_bits(*pool)..=32).find(|bits| subnet.widened(*bits).address == subnet.address)?;
    let is_blocked =
        addresses.networks().filter_map(|other| other.subnet).any(|other| other.overlaps(next_to(subnet)));
    (!is_blocked).then_some((ingress, subnet, Subnet { prefix_bits, ..subnet }))
}

/// The prefix length up to which it may grow in a pool.
pub(super) fn grown_bits(pool: Subnet) -> u8 {
    limits::INGRESS_PREFIX_BITS_GROWN.max(pool.prefix_bits + 1)
}

/// Its prefix length after a move to a pool. It keeps its size, up to a quarter of the pool.
pub(super) fn prefix_bits(spec: &ClusterSpec, pool: Subnet, before: Subnet) -> u8 {
    before.prefix_bits.max(pool.prefix_bits + 2).min(spec.subnet_prefix_bits)
}

/// The addresses that a subnet gains when it doubles.
fn next_to(subnet: Subnet) -> Subnet {
    Subnet { address: Ipv4Addr::from_bits(subnet.last().to_bits().wrapping_add(1)), ..subnet }
}
