//! Compares address pools with the addresses and routes of nodes, and chooses a pool.

use skep_model::{ClusterSpec, Subnet, limits};
use skep_store::View;

/// Prefix length of the range around an address or route of a node that is avoided if possible. A cloud's private
/// network is usually a /16, of which a host sees only its own subnet or address; the default route leads to the rest.
const NEIGHBOURHOOD_BITS: u8 = 16;

/// How far a subnet stays from the addresses and routes of nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Distance {
    /// It is outside their neighbourhoods.
    Far,
    /// It overlaps none of them.
    Clear,
    /// It may overlap them.
    Any,
}

impl Distance {
    pub(super) fn is_kept(self, view: &View, subnet: Subnet) -> bool {
        match self {
            Self::Far => view.host_ranges_in(subnet.widened(NEIGHBOURHOOD_BITS)).next().is_none(),
            Self::Clear => view.host_ranges_in(subnet).next().is_none(),
            Self::Any => true,
        }
    }

    /// The subnets of a pool with this prefix length that keep the distance.
    pub(super) fn subnets(self, view: &View, pool: Subnet, bits: u8) -> impl Iterator<Item = Subnet> + '_ {
        // Whole blocks are skipped, because a pool can have millions of subnets.
        let is_open = move |block: &Subnet| match self {
            Self::Clear => !view.host_ranges_in(*block).any(|range| range.prefix_bits <= block.prefix_bits),
            Self::Far | Self::Any => self.is_kept(view, *block),
        };
        let blocks = parts(pool, bits.min(NEIGHBOURHOOD_BITS)).filter(is_open);
        let all = blocks.flat_map(move |block| parts(block, bits));
        all.filter(move |subnet| self != Self::Clear || self.is_kept(view, *subnet))
    }
}

/// The first of the automatic pools in which the nodes leave room for the ingress network and for others.
pub fn clear_pool(view: &View, spec: &ClusterSpec) -> Option<Subnet> {
    let fits = |pool: &Subnet| pool.prefix_bits <= spec.subnet_prefix_bits && has_room(view, *pool);
    limits::ADDRESS_POOLS_AUTOMATIC.into_iter().find(fits)
}

/// Whether every subnet of the pools overlaps an address or route of a node.
pub fn pools_are_covered(view: &View, spec: &ClusterSpec) -> bool {
    let clear = |pool: &Subnet| Distance::Clear.subnets(view, *pool, spec.subnet_prefix_bits);
    spec.address_pools.iter().flat_map(clear).next().is_none()
}

/// The settings with another pool, if the swarm chooses its pool itself and the nodes leave no room in it.
pub(super) fn switched(view: &View, spec: &ClusterSpec) -> Option<ClusterSpec> {
    if !spec.has_automatic_pool() || spec.address_pools.iter().any(|pool| has_room(view, *pool)) {
        return None;
    }
    Some(ClusterSpec { address_pools: vec![clear_pool(view, spec)?], ..spec.clone() })
}

fn has_room(view: &View, pool: Subnet) -> bool {
    let needed = if pool.prefix_bits < NEIGHBOURHOOD_BITS { 2 } else { 1 };
    Distance::Far.subnets(view, pool, NEIGHBOURHOOD_BITS).take(needed).count() == needed
}

fn parts(pool: Subnet, prefix_bits: u8) -> impl Iterator<Item = Subnet> {
    let bits = prefix_bits.min(30).max(pool.prefix_bits);
    let count = 1_u32 << (bits - pool.prefix_bits);
    let first = pool.address.to_bits() & pool.mask();
    (0..count)
        .map(move |index| Subnet { address: (first | (index << (32 - bits))).into(), prefix_bits: bits })
}
