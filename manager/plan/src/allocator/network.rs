//! Allocates subnets for networks.

use std::collections::BTreeMap;

use skep_model::{ClusterSpec, Subnet, Timestamp};
use skep_store::View;

use super::addresses::Addresses;
use super::ingress;
use crate::reconciler::Plan;

pub(super) fn plan(view: &View, now: Timestamp, addresses: &mut Addresses<'_>, plan: &mut Plan) {
    give_subnets(view, now, addresses, plan);
    ingress::grow(view, now, addresses, plan);
    // This includes the ingress network of a swarm that was created before IPv6 was supported.
    if let Some(cluster) = view.cluster() {
        addresses.give_subnets6(cluster.id);
    }
}

fn give_subnets(view: &View, now: Timestamp, addresses: &mut Addresses<'_>, plan: &mut Plan) {
    let without: Vec<_> = addresses.networks().filter(|network| network.subnet.is_none()).cloned().collect();
    if without.is_empty() {
        return;
    }
    let spec = view.cluster().map(|cluster| cluster.spec.clone()).unwrap_or_default();
    let mut taken = Taken::default();
    addresses.networks().filter_map(|network| network.subnet).for_each(|subnet| taken.add(subnet));
    // Subnets requested by users come first, so that no other network gets them.
    let (chosen, open): (Vec<_>, Vec<_>) = without.iter().partition(|network| network.spec.subnet.is_some());
    for (network, subnet) in chosen.iter().filter_map(|network| Some((network, network.spec.subnet?))) {
        if taken.overlaps(subnet) {
            tracing::warn!(network = network.spec.name, %subnet, "the requested subnet is in use by another network");
        } else {
            taken.add(subnet);
            addresses.set_subnet(network.id, subnet);
        }
    }
    let spared = ingress::room(view, addresses).map(|(_, _, room)| room);
    let mut search = Search { view, now, taken, spared, wake_at: None };
    for network in open {
        match search.free_subnet(&spec) {
            Some(subnet) => {
                search.taken.add(subnet);
                addresses.set_subnet(network.id, subnet);
            }
            None => tracing::warn!(network = network.spec.name, "the address pools have no free subnet"),
        }
    }
    search.wake_at.into_iter().for_each(|end| plan.wake(end));
}

/// The subnets in use, which do not overlap: maps each first address to its last address.
#[derive(Default)]
struct Taken(BTreeMap<u32, u32>);

impl Taken {
    fn add(&mut self, subnet: Subnet) {
        self.0.insert(subnet.address.to_bits(), subnet.last().to_bits());
    }

    fn overlaps(&self, subnet: Subnet) -> bool {
        let before = self.0.range(..=subnet.last().to_bits()).next_back();
        before.is_some_and(|(_, last)| *last >= subnet.address.to_bits())
    }
}

struct Search<'a> {
    view: &'a View,
    now: Timestamp,
    taken: Taken,
    /// What the ingress network may grow into. It is used last.
    spared: Option<Subnet>,
    /// When a recently released subnet becomes available, if a search failed because of it.
    wake_at: Option<Timestamp>,
}

impl Search<'_> {
    /// The first subnet in the pools that overlaps no network and was not released recently.
    fn free_subnet(&mut self, spec: &ClusterSpec) -> Option<Subnet> {
        let all = || spec.address_pools.iter().flat_map(|&pool| subnets(pool, spec.subnet_prefix_bits));
        let is_spared = |subnet: &Subnet| self.spared.is_some_and(|room| room.overlaps(*subnet));
        let candidates = all().filter(|subnet| !is_spared(subnet)).chain(all().filter(is_spared));
        let mut first_end: Option<Timestamp> = None;
        let found = candidates.filter(|candidate| !self.taken.overlaps(*candidate)).find(|candidate| {
            // A recently released subnet of another size within this one also blocks it. Single addresses are
            // handled when they are allocated.
            let resting = self.view.resting_within(*candidate, self.now);
            let end = resting.filter(|(range, _)| range.prefix_bits < 32).map(|(_, end)| end).max();
            first_end = [first_end, end].into_iter().flatten().min();
            end.is_none()
        });
        if found.is_none() {
            self.wake_at = [self.wake_at, first_end].into_iter().flatten().min();
        }
        found
    }
}

fn subnets(pool: Subnet, prefix_bits: u8) -> impl Iterator<Item = Subnet> {
    let bits = prefix_bits.clamp(pool.prefix_bits, 30);
    let count = 1_u32 << (bits - pool.prefix_bits);
    let first = pool.address.to_bits() & pool.mask();
    (0..count)
        .map(move |index| Subnet { address: (first | (index << (32 - bits))).into(), prefix_bits: bits })
}
