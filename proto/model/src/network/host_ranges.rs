//! The addresses that a host has or routes to. Networks of containers must keep clear of them.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;

use crate::Subnet;

/// Maximum number of addresses, and of routes, that are kept for one host.
const KEPT_MAX: usize = 64;
/// A route with a shorter prefix leads to the internet, not to a network: the default route, or the halves with
/// which a VPN overrides it.
const PREFIX_BITS_MIN: u8 = 8;
/// The shared address space of RFC 6598, which providers and VPNs use like a private range.
const SHARED: Subnet = Subnet { address: Ipv4Addr::new(100, 64, 0, 0), prefix_bits: 10 };

/// The IPv4 addresses and routes of a host, without those of Skep's own links.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct HostRanges {
    /// Its own addresses, sorted.
    pub addresses: Vec<Ipv4Addr>,
    /// The destinations of its routes, and its routers, sorted.
    pub routes: Vec<Subnet>,
}

impl HostRanges {
    /// Keeps what could collide with a network of containers, in a list of bounded size. Of too many routes,
    /// those to public addresses are dropped, and the others are merged into larger ranges.
    pub fn new(
        addresses: impl IntoIterator<Item = Ipv4Addr>,
        routes: impl IntoIterator<Item = Subnet>,
    ) -> Self {
        let addresses: BTreeSet<_> = addresses.into_iter().filter(|address| is_routable(*address)).collect();
        let surplus = addresses.iter().skip(KEPT_MAX).map(|address| Subnet::single(*address));
        let routes = routes.into_iter().chain(surplus).map(|route| route.widened(32));
        let mut routes: BTreeSet<_> = routes
            .filter(|route| route.prefix_bits >= PREFIX_BITS_MIN && is_routable(route.address))
            .collect();
        if routes.len() > KEPT_MAX {
            routes.retain(|route| route.address.is_private() || SHARED.overlaps(*route));
        }
        for bits in (PREFIX_BITS_MIN..32).rev() {
            if routes.len() > KEPT_MAX {
                routes = routes.into_iter().map(|route| route.widened(bits)).collect();
            }
        }
        Self {
            addresses: addresses.into_iter().take(KEPT_MAX).collect(),
            routes: routes.into_iter().collect(),
        }
    }

    /// All routes, and each address as a subnet of one.
    pub fn all(&self) -> impl Iterator<Item = Subnet> + '_ {
        self.routes.iter().copied().chain(self.addresses.iter().copied().map(Subnet::single))
    }
}

fn is_routable(address: Ipv4Addr) -> bool {
    !(address.is_unspecified() || address.is_loopback() || address.is_link_local() || address.is_multicast())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn subnets(text: &str) -> Vec<Subnet> {
        text.split(' ').map(|word| word.parse().unwrap()).collect()
    }

    #[test]
    fn ways_to_the_internet_and_local_scopes_do_not_count() {
        let routes =
            subnets("0.0.0.0/0 0.0.0.0/1 128.0.0.0/1 169.254.169.254/32 10.0.0.4/16 10.0.0.0/8 5.6.7.0/24");
        let ranges = HostRanges::new([Ipv4Addr::LOCALHOST, Ipv4Addr::new(10, 0, 0, 4)], routes);
        assert_eq!(
            ranges.all().collect::<Vec<_>>(),
            subnets("5.6.7.0/24 10.0.0.0/8 10.0.0.0/16 10.0.0.4/32")
        );
    }

    #[test]
    fn a_huge_table_becomes_a_short_list_that_covers_its_private_part() {
        let route = |first: u8, number: u16| {
            let [second, third] = number.to_be_bytes();
            Subnet { address: Ipv4Addr::new(first, second, third, 0), prefix_bits: 24 }
        };
        let routes = [10, 11].into_iter().flat_map(|first| (0..2000).map(move |number| route(first, number)));
        let addresses = (0..100).map(|last| Ipv4Addr::new(192, 168, 0, last));
        let ranges = HostRanges::new(addresses.clone(), routes);
        assert!(ranges.addresses.len() <= KEPT_MAX && ranges.routes.len() <= KEPT_MAX);
        let covers = |address| ranges.all().any(|range| range.contains(address));
        assert!(addresses.chain((0..2000).map(|number| route(10, number).address)).all(covers));
        assert!(!covers(Ipv4Addr::new(10, 16, 0, 0)) && !covers(Ipv4Addr::new(11, 0, 0, 0)));
    }
}
