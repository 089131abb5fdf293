//! Searches the address pools for free subnets.

use std::collections::BTreeMap;

use skep_model::{ClusterSpec, Network, Subnet, Timestamp};
use skep_store::View;

use super::addresses::Addresses;
use super::ingress;
use super::pools::{Distance, pools_are_covered};

/// The search for subnets in one plan.
pub(super) struct SubnetSearch<'a> {
    view: &'a View,
    now: Timestamp,
    spec: &'a ClusterSpec,
    /// The subnets in use, which do not overlap: maps each first address to its last address.
    taken: BTreeMap<u32, u32>,
    /// When a recently released subnet becomes available, if a search failed because of it.
    pub(super) wake_at: Option<Timestamp>,
}

impl<'a> SubnetSearch<'a> {
    pub(super) fn new(view: &'a View, now: Timestamp, spec: &'a ClusterSpec) -> Self {
        let subnets = view.networks().filter_map(|network| network.subnet);
        let taken = subnets.map(|subnet| (subnet.address.to_bits(), subnet.last().to_bits())).collect();
        Self { view, now, spec, taken, wake_at: None }
    }

    /// Gives the network this subnet. Returns false if it overlaps another network.
    pub(super) fn give(&mut self, addresses: &mut Addresses<'_>, network: &Network, subnet: Subnet) -> bool {
        let is_free = !self.is_taken(subnet);
        if is_free {
            self.taken.insert(subnet.address.to_bits(), subnet.last().to_bits());
            addresses.set_subnet(network.id, subnet);
        }
        is_free
    }

    /// Gives the network a subnet that keeps clear of the nodes' addresses and routes. Returns false if there is
    /// none.
    pub(super) fn give_clear(&mut self, addresses: &mut Addresses<'_>, network: &Network) -> bool {
        [Distance::Far, Distance::Clear]
            .into_iter()
            .any(|distance| self.give_at(addresses, network, distance))
    }

    /// Gives the network any free subnet, but only if the nodes' routes cover all pools. The user was warned of
    /// that, and may know that the addresses are unused.
    pub(super) fn give_covered(&mut self, addresses: &mut Addresses<'_>, network: &Network) -> bool {
        pools_are_covered(self.view, self.spec) && self.give_at(addresses, network, Distance::Any)
    }

    fn give_at(&mut self, addresses: &mut Addresses<'_>, network: &Network, distance: Distance) -> bool {
        let view = self.view;
        let spec = self.spec;
        let bits = |pool| match network.subnet {
            Some(before) if network.spec.ingress => ingress::prefix_bits(spec, pool, before),
            _ => spec.subnet_prefix_bits,
        };
        // The ingress network prefers a place from which it can grow, and others take that room last.
        let room = ingress::room(spec, addresses).map(|(_, _, room)| room);
        let is_preferred = |(pool, subnet): &(Subnet, Subnet)| {
            if network.spec.ingress {
                subnet.widened(ingress::grown_bits(*pool)).address == subnet.address
            } else {
                room.is_none_or(|room| !room.overlaps(*subnet))
            }
        };
        let of_pool = |&pool: &Subnet| distance.subnets(view, pool, bits(pool)).map(move |part| (pool, part));
        let all = || spec.address_pools.iter().flat_map(of_pool);
        let candidates = all().filter(is_preferred).chain(all().filter(|candidate| !is_preferred(candidate)));
        let found = self.first_free(candidates.map(|(_, subnet)| subnet));
        found.is_some_and(|subnet| self.give(addresses, network, subnet))
    }

    /// The first candidate that overlaps no network and was not released recently.
    fn first_free(&mut self, candidates: impl Iterator<Item = Subnet>) -> Option<Subnet> {
        let mut first_end: Option<Timestamp> = None;
        let found = candidates.filter(|candidate| !self.is_taken(*candidate)).find(|candidate| {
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

    fn is_taken(&self, subnet: Subnet) -> bool {
        let before = self.taken.range(..=subnet.last().to_bits()).next_back();
        before.is_some_and(|(_, last)| *last >= subnet.address.to_bits())
    }
}
