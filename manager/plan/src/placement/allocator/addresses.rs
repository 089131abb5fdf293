//! Finds free addresses on networks.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::net::Ipv4Addr;
use std::ops::RangeInclusive;
use std::sync::Arc;

use skep_model::{
    Change, ClusterId, Network, NetworkId, Object, Subnet, Task, TaskError, TaskNetwork, Timestamp, limits,
};
use skep_store::View;

use super::avoided::AvoidedRanges;
use super::shortage::Shortage;
use super::static_address::is_taken;

/// Free addresses, and those that the current plan has allocated.
#[derive(Debug)]
pub(crate) struct Addresses<'a> {
    view: &'a View,
    now: Timestamp,
    networks: BTreeMap<NetworkId, Network>,
    given: BTreeMap<NetworkId, BTreeSet<Ipv4Addr>>,
    /// Filled for a network when its first address is needed.
    avoided: BTreeMap<NetworkId, AvoidedRanges>,
    /// Addresses that were released recently, with the time of release, oldest first. Filled only for
    /// networks that have no other free addresses.
    rested: BTreeMap<NetworkId, VecDeque<(Timestamp, Ipv4Addr)>>,
    /// Networks without a free address. They need not be searched again, because nothing becomes free within
    /// a plan.
    short: BTreeMap<NetworkId, Shortage>,
}

impl<'a> Addresses<'a> {
    pub(crate) fn new(view: &'a View, now: Timestamp) -> Self {
        let networks = view.networks().map(|network| (network.id, Network::clone(network))).collect();
        Self {
            view,
            now,
            networks,
            given: BTreeMap::new(),
            avoided: BTreeMap::new(),
            rested: BTreeMap::new(),
            short: BTreeMap::new(),
        }
    }

    /// A network's name for use in messages.
    pub(crate) fn name(&self, id: NetworkId) -> String {
        self.networks.get(&id).map_or_else(|| id.to_string(), |network| network.spec.name.clone())
    }

    /// Whether three quarters of a network's addresses are in use.
    pub(crate) fn is_scarce(&self, id: NetworkId) -> bool {
        self.has_used_eighths(id, 6, 0)
    }

    /// Whether seven eighths are in use, counting the gateway's.
    pub(super) fn is_nearly_full(&self, id: NetworkId) -> bool {
        self.has_used_eighths(id, 7, 1)
    }

    fn has_used_eighths(&self, id: NetworkId, eighths: u64, reserved: u64) -> bool {
        let Some(all) = self.networks.get(&id).and_then(Network::assignable) else { return false };
        let size = u64::from(all.end().to_bits().saturating_sub(all.start().to_bits())) + 1;
        let used =
            u64::from(self.view.address_count(id)) + self.given.get(&id).map_or(0, BTreeSet::len) as u64;
        (used + reserved) * 8 >= size * eighths
    }

    pub(super) fn networks(&self) -> impl Iterator<Item = &Network> {
        self.networks.values()
    }

    /// Sets the IPv4 subnet. [`Self::give_subnets6`] adds the IPv6 subnet that goes with it.
    pub(super) fn set_subnet(&mut self, id: NetworkId, subnet: Subnet) {
        if let Some(network) = self.networks.get_mut(&id) {
            network.subnet = Some(subnet);
            network.subnet6 = None;
        }
    }

    /// Sets the IPv6 subnet of networks that use IPv6 and already have an IPv4 subnet. It is derived from
    /// what is there, so no search is needed.
    pub(super) fn give_subnets6(&mut self, cluster: ClusterId) {
        for network in self.networks.values_mut().filter(|network| network.subnet6.is_none()) {
            network.subnet6 = network.wanted_subnet6(cluster);
        }
    }

    /// Allocates the next free address after the last allocated one, or returns why there is none.
    pub(super) fn take(&mut self, id: NetworkId) -> Result<Ipv4Addr, Shortage> {
        if let Some(shortage) = self.short.get(&id) {
            return Err(*shortage);
        }
        match self.search(id) {
            Ok((address, part)) => {
                self.given.entry(id).or_default().insert(address);
                if let Some(network) = self.networks.get_mut(&id) {
                    network.address_cursor = part;
                }
                Ok(address)
            }
            Err(shortage) => {
                self.short.insert(id, shortage);
                Err(shortage)
            }
        }
    }

    /// Allocates an address on each of the networks. If one of them has none, nothing is allocated, so that a
    /// task waiting for one network does not hold addresses on the others.
    pub(crate) fn take_all(&mut self, ids: &[NetworkId]) -> Result<Vec<Ipv4Addr>, (NetworkId, Shortage)> {
        let mut taken = Vec::with_capacity(ids.len());
        for &id in ids {
            let cursor = self.networks.get(&id).map_or(0, |network| network.address_cursor);
            match self.take(id) {
                Ok(address) => taken.push((id, address, cursor)),
                Err(shortage) => {
                    for held in taken.into_iter().rev() {
                        self.give_back(held);
                    }
                    return Err((id, shortage));
                }
            }
        }
        Ok(taken.into_iter().map(|(_, address, _)| address).collect())
    }

    /// Gives a task its static address, unless something else has it. It needs no rest, since it stays with one service.
    pub(crate) fn claim(
        &mut self,
        task: &Task,
        TaskNetwork { network, address }: TaskNetwork,
    ) -> Result<(), TaskError> {
        if !is_taken(self.view, task, network, address)
            && self.given.entry(network).or_default().insert(address)
        {
            Ok(())
        } else {
            Err(TaskError::AddressHeldByService { address })
        }
    }

    fn give_back(&mut self, (id, address, cursor): (NetworkId, Ipv4Addr, u32)) {
        self.given.entry(id).or_default().remove(&address);
        if let Some(network) = self.networks.get_mut(&id) {
            network.address_cursor = cursor;
        }
    }

    /// The next free address and its host part.
    fn search(&mut self, id: NetworkId) -> Result<(Ipv4Addr, u32), Shortage> {
        let network = self.networks.get(&id).ok_or(Shortage::NoNetwork)?;
        let (subnet, all) = network.subnet.zip(network.assignable()).ok_or(Shortage::NoSubnet)?;
        self.avoided.entry(id).or_insert_with(|| AvoidedRanges::of(self.view, network));
        let base = subnet.address.to_bits() & subnet.mask();
        let first = all.start().to_bits();
        let last = all.end().to_bits();
        // If the cursor is outside the range (not set yet, or from a larger subnet), start from the
        // beginning.
        let next = base.saturating_add(network.address_cursor).saturating_add(1);
        let from = if (first..=last).contains(&next) { next } else { first };
        let found = self
            .first_free(network, from..=last)
            .or_else(|| self.first_free(network, first..=from.saturating_sub(1)));
        let address = found.map_or_else(|| self.longest_rested(id, subnet), Ok)?;
        Ok((address, address.to_bits() - base))
    }

    /// The first free address in a range. It walks along the sorted list of used addresses, so that a long
    /// run of them costs one step each and no look-ups.
    fn first_free(&self, network: &Network, range: RangeInclusive<u32>) -> Option<Ipv4Addr> {
        let mut used = self.view.addresses_in_use(network.id, Ipv4Addr::from_bits(*range.start())).peekable();
        let avoided = self.avoided.get(&network.id)?;
        range.map(Ipv4Addr::from_bits).find(|&address| {
            while used.next_if(|&held| held < address).is_some() {}
            used.peek() != Some(&address)
                && Some(address) != network.gateway()
                && !avoided.contains(address)
                && !self.given.get(&network.id).is_some_and(|given| given.contains(&address))
                && self.view.address_rests_until(address, self.now).is_none()
        })
    }

    /// The address that was released first, if that was long enough ago. Only for networks without other free
    /// addresses.
    fn longest_rested(&mut self, id: NetworkId, subnet: Subnet) -> Result<Ipv4Addr, Shortage> {
        let Some(network) = self.networks.get(&id) else { return Err(Shortage::NoNetwork) };
        let all = network.assignable().ok_or(Shortage::NoSubnet)?;
        let is_avoided = |address| self.avoided.get(&id).is_some_and(|avoided| avoided.contains(address));
        let fits =
            |address| all.contains(&address) && Some(address) != network.gateway() && !is_avoided(address);
        let resting = || {
            let released = self.view.released_within(subnet, self.now);
            let single = released.filter(|(range, _)| range.prefix_bits == 32 && fits(range.address));
            let mut single: Vec<_> = single.map(|(range, at)| (at, range.address)).collect();
            single.sort_unstable();
            single.into()
        };
        let resting = self.rested.entry(id).or_insert_with(resting);
        while let Some((at, address)) = resting.front().copied() {
            let end = at.plus(limits::ADDRESS_REST_MIN);
            // An earlier planner in this round may have allocated the address. The view then has it both as
            // used and as recently released.
            if self.given.get(&id).is_some_and(|given| given.contains(&address))
                || self.view.address_in_use(id, address)
            {
                resting.pop_front();
            } else if end <= self.now {
                return Ok(address);
            } else {
                return Err(Shortage::Resting(end));
            }
        }
        Err(Shortage::Full)
    }

    pub(crate) fn into_changes(self) -> Vec<Change> {
        let Self { view, networks, .. } = self;
        let differs =
            |id: NetworkId, network: &Network| view.network(id).is_none_or(|before| **before != *network);
        let written = networks.into_iter().filter(|(id, network)| differs(*id, network));
        written.map(|(_, network)| Change::Update(Object::Network(Arc::new(network)))).collect()
    }
}
