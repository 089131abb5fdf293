//! The pairs of IPv4 and IPv6 addresses that containers have.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

use skep_model::{EndpointTable, Subnet, Subnet6};

use crate::Address;

/// Finds the IPv6 address that belongs to an IPv4 address, on networks that have IPv6.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct AddressPairs {
    /// The key is the last address of the IPv4 subnet.
    subnets: BTreeMap<Ipv4Addr, (Subnet, Subnet6)>,
    /// Addresses on such networks that nevertheless have no IPv6 address.
    ipv4_only: BTreeSet<Ipv4Addr>,
    /// The pairs that are not derived.
    chosen: BTreeMap<Ipv4Addr, Ipv6Addr>,
}

impl AddressPairs {
    /// The pairs on the table's networks.
    pub(crate) fn new(table: &EndpointTable) -> Self {
        let subnets = table.networks.iter().map(|network| (network.subnet, network.subnet6));
        Self::default().with(subnets)
    }

    /// Adds those of this host's containers. A container may be attached before a table arrives, or before
    /// its network has IPv6. In the second case it never gets an IPv6 address.
    pub(crate) fn and_of<'a>(mut self, addresses: impl Iterator<Item = &'a Address> + Clone) -> Self {
        let ipv4_only = addresses.clone().filter(|entry| entry.subnet6.is_none());
        self.ipv4_only.extend(ipv4_only.map(|entry| entry.address));
        self.chosen.extend(addresses.clone().filter_map(|entry| Some((entry.address, entry.chosen6?))));
        self.with(addresses.map(|entry| (entry.subnet, entry.subnet6)))
    }

    fn with(mut self, subnets: impl Iterator<Item = (Subnet, Option<Subnet6>)>) -> Self {
        self.subnets.extend(subnets.filter_map(|(subnet, six)| Some((subnet.last(), (subnet, six?)))));
        self
    }

    /// Whether no network has IPv6.
    pub(crate) fn are_none(&self) -> bool {
        self.subnets.is_empty()
    }

    /// The IPv6 address that belongs to this address.
    pub(crate) fn of(&self, address: Ipv4Addr) -> Option<Ipv6Addr> {
        let (_, (subnet, six)) = self.subnets.range(address..).next()?;
        let found = self.chosen.get(&address).copied().or_else(|| six.derive(*subnet, address));
        found.filter(|_| !self.ipv4_only.contains(&address))
    }

    /// The address, and the IPv6 address that belongs to it, if any.
    pub(crate) fn both(&self, address: Ipv4Addr) -> impl Iterator<Item = IpAddr> + use<> {
        std::iter::once(address.into()).chain(self.of(address).map(IpAddr::from))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_addresses_on_networks_with_ipv6_have_one_beside_them() {
        let mut table = crate::tests::lab::table(1, Vec::new());
        assert!(AddressPairs::new(&table).are_none());
        table.networks[0].subnet6 = "fd00:1::/64".parse().ok();
        table.networks[2].subnet6 = "fd00:3::/64".parse().ok();
        let address_pairs = AddressPairs::new(&table);
        let of = |address: [u8; 4]| address_pairs.of(address.into()).map(|address| address.to_string());
        assert_eq!(of([10, 0, 1, 5]).as_deref(), Some("fd00:1::5"));
        assert_eq!(of([10, 0, 3, 255]).as_deref(), Some("fd00:3::ff"));
        for none in [[10, 0, 2, 5], [10, 0, 0, 5], [10, 0, 4, 5], [9, 0, 0, 1], [255; 4]] {
            assert_eq!(of(none), None, "{none:?}");
        }
        let attached = [crate::tests::lab::on(1, 5), crate::tests::lab::on6(1, 6)];
        let address_pairs = address_pairs.and_of(attached.iter());
        assert_eq!(attached.map(|entry| address_pairs.of(entry.address).is_some()), [false, true]);
    }
}
