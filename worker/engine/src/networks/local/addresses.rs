//! The addresses of one network. Does no I/O.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;

use skep_model::Network;

/// The addresses of a network that containers have.
#[derive(Debug, Default)]
pub(super) struct Addresses {
    held: BTreeSet<Ipv4Addr>,
    /// The last address given out. The search for a free one starts after it, so that a released address is reused
    /// as late as possible.
    last: Option<Ipv4Addr>,
}

impl Addresses {
    /// Reserves a free address; none if all are taken.
    pub(super) fn take(&mut self, network: &Network) -> Option<Ipv4Addr> {
        let range = network.assignable()?;
        let (first, end) = (range.start().to_bits(), range.end().to_bits());
        let next = self.last.map_or(first, |last| last.to_bits() + 1);
        let next = if (first..=end).contains(&next) { next } else { first };
        let is_free =
            |address: &Ipv4Addr| !self.held.contains(address) && network.gateway() != Some(*address);
        let address = (next..=end).chain(first..next).map(Ipv4Addr::from_bits).find(is_free)?;
        self.last = Some(address);
        self.held.insert(address);
        Some(address)
    }

    /// Reserves this address.
    ///
    /// # Errors
    /// Why it cannot be used.
    pub(super) fn take_this(&mut self, network: &Network, address: Ipv4Addr) -> Result<(), &'static str> {
        let Some(subnet) = network.subnet else { return Err("the network has no subnet") };
        if !subnet.contains(address) {
            return Err("it is not in the network's subnet");
        }
        if subnet.host(address.to_bits() & !subnet.mask()) != Some(address)
            || network.gateway() == Some(address)
        {
            return Err("it is the address of the network or of its gateway");
        }
        if self.held.insert(address) { Ok(()) } else { Err("another container has it") }
    }

    /// Marks an address that an earlier daemon gave as taken.
    pub(super) fn hold(&mut self, address: Ipv4Addr) {
        self.held.insert(address);
        self.last = self.last.max(Some(address));
    }

    /// Whether a container has this address.
    pub(super) fn has(&self, address: Ipv4Addr) -> bool {
        self.held.contains(&address)
    }

    /// Releases an address.
    pub(super) fn release(&mut self, address: Ipv4Addr) {
        self.held.remove(&address);
    }
}

#[cfg(test)]
mod tests {
    use skep_model::{Meta, NetworkId, NetworkSpec};

    use super::*;

    fn network(subnet: &str, range: &str) -> Network {
        let spec = NetworkSpec { ip_range: range.parse().ok(), ..NetworkSpec::default() };
        Network {
            id: NetworkId::new(1),
            meta: Meta::default(),
            subnet: subnet.parse().ok(),
            spec,
            subnet6: None,
            address_cursor: 0,
            removing: false,
        }
    }

    #[test]
    fn an_address_is_given_once_and_rests() {
        let (mut addresses, network) = (Addresses::default(), network("10.1.0.0/28", ""));
        let take = |addresses: &mut Addresses| addresses.take(&network).map(|address| address.octets()[3]);
        assert_eq!(
            [take(&mut addresses), take(&mut addresses)],
            [Some(2), Some(3)],
            "the first is the gateway's"
        );
        addresses.release("10.1.0.2".parse().unwrap());
        assert_eq!(take(&mut addresses), Some(4), "not the one that was just given back");
        addresses.hold("10.1.0.13".parse().unwrap());
        assert_eq!(take(&mut addresses), Some(14));
        assert_eq!(take(&mut addresses), Some(2));
        let rest = std::iter::from_fn(|| take(&mut addresses)).count();
        assert_eq!(rest, 13 - 5, "all of them and no more");
    }

    #[test]
    fn a_range_limits_what_is_given_and_users_choose_outside_it() {
        let (mut addresses, network) = (Addresses::default(), network("10.1.0.0/16", "10.1.5.0/30"));
        let given: Vec<_> =
            std::iter::from_fn(|| addresses.take(&network)).map(|it| it.to_string()).collect();
        assert_eq!(given, ["10.1.5.0", "10.1.5.1", "10.1.5.2", "10.1.5.3"]);
        let mut choose = |text: &str| addresses.take_this(&network, text.parse().unwrap());
        assert_eq!(choose("10.1.9.9"), Ok(()));
        for wrong in ["10.1.9.9", "10.2.0.1", "10.1.0.0", "10.1.0.1", "10.1.255.255"] {
            assert!(choose(wrong).is_err(), "{wrong}");
        }
    }
}
