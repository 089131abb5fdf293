//! Remembers recently released addresses and subnets, which are not given out again for a while.

use imbl::{OrdMap, OrdSet};
use skep_model::{Object, Subnet, Timestamp, limits};

use crate::index::addresses_of;
use crate::tables::Tables;

/// Recently released addresses (as subnets with one address) and subnets, each with its time of release
/// according to the proposer. They are replicated, so a new leader knows them too. Only releases within
/// [`limits::ADDRESS_REST`] before the last command are kept, and each address only once, so the size is
/// limited.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct ReleasedAddresses {
    released: OrdMap<Subnet, Timestamp>,
    by_time: OrdSet<(Timestamp, Subnet)>,
}

impl ReleasedAddresses {
    /// When the range was released; none if it was not released recently.
    pub(crate) fn released_at(&self, range: Subnet) -> Option<Timestamp> {
        self.released.get(&range).copied()
    }

    /// All entries, sorted by range.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (Subnet, Timestamp)> + '_ {
        self.released.iter().map(|(range, at)| (*range, *at))
    }

    /// The entries whose first address is in this range.
    pub(crate) fn within(&self, range: Subnet) -> impl Iterator<Item = (Subnet, Timestamp)> + '_ {
        let first = Subnet { address: range.address, prefix_bits: 0 };
        let from_first = self.released.range(first..).map(|(range, at)| (*range, *at));
        from_first.take_while(move |(each, _)| range.contains(each.address))
    }

    /// Adds a released range.
    pub(crate) fn rest(&mut self, range: Subnet, at: Timestamp) {
        self.wake(range);
        self.released.insert(range, at);
        self.by_time.insert((at, range));
    }

    /// Removes a range that is in use again.
    fn wake(&mut self, range: Subnet) {
        if let Some(before) = self.released.remove(&range) {
            self.by_time.remove(&(before, range));
        }
    }

    /// Removes ranges that were released long enough ago.
    pub(crate) fn forget(&mut self, now: Timestamp) {
        while let Some((at, range)) =
            self.by_time.get_min().copied().filter(|(at, _)| at.plus(limits::ADDRESS_REST) <= now)
        {
            self.by_time.remove(&(at, range));
            self.released.remove(&range);
        }
    }
}

/// When a range released at `at` becomes available; none if it already is.
pub(crate) fn end(at: Timestamp, now: Timestamp) -> Option<Timestamp> {
    let end = at.plus(limits::ADDRESS_REST);
    // A release time this far in the future comes from a wrong clock. Do not wait for it.
    (end > now && at <= now.plus(limits::ADDRESS_REST)).then_some(end)
}

/// Records which addresses and subnets a change of an object released or took. The tables must already
/// contain the change.
pub(crate) fn note(tables: &mut Tables, before: Option<&Object>, after: Option<&Object>, at: Timestamp) {
    let addresses = |object: Option<&Object>| object.map(addresses_of).unwrap_or_default();
    let (freed, taken) = (addresses(before), addresses(after));
    for address in &taken {
        tables.resting.wake(Subnet::single(address.1));
    }
    for address in freed.into_iter().filter(|address| !taken.contains(address)) {
        if !tables.indexes.addresses.contains_key(&address) {
            tables.resting.rest(Subnet::single(address.1), at);
        }
    }
    let subnet = |object: Option<&Object>| match object {
        Some(Object::Network(network)) => network.subnet,
        _ => None,
    };
    match (subnet(before), subnet(after)) {
        (Some(before), after) if after != Some(before) => tables.resting.rest(before, at),
        _ => {}
    }
    if let Some(after) = subnet(after) {
        tables.resting.wake(after);
    }
}
