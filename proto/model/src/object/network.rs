//! A swarm network and its addresses.

use std::net::{Ipv4Addr, Ipv6Addr};
use std::ops::RangeInclusive;

use crate::{ClusterId, Meta, NetworkId, NetworkSpec, Subnet, Subnet6};

/// A network with its allocated subnets.
#[derive(Clone, Debug, PartialEq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct Network {
    pub id: NetworkId,
    pub meta: Meta,
    /// The settings from the user.
    pub spec: NetworkSpec,
    /// Its IPv4 subnet, once allocated.
    pub subnet: Option<Subnet>,
    /// Its IPv6 subnet, once allocated; none without IPv6. IPv6 addresses in it are derived from the IPv4
    /// addresses in `subnet`.
    pub subnet6: Option<Subnet6>,
    /// Host part of the last allocated address. The search for a free address continues after it, so that a
    /// released address stays unused for as long as possible.
    pub address_cursor: u32,
    /// True if the user removed the network and it only waits for its last tasks to end.
    pub removing: bool,
}

impl Network {
    /// A network that has no addresses yet.
    pub fn new(id: NetworkId, spec: NetworkSpec) -> Self {
        Self {
            id,
            meta: Meta::default(),
            spec,
            subnet: None,
            subnet6: None,
            address_cursor: 0,
            removing: false,
        }
    }

    /// The gateway address, which is never allocated; none while there is no subnet.
    pub fn gateway(&self) -> Option<Ipv4Addr> {
        self.spec.gateway.or_else(|| self.subnet?.host(1))
    }

    /// The IPv6 address that belongs to this IPv4 address on the network; none without IPv6.
    pub fn ipv6_of(&self, address: Ipv4Addr) -> Option<Ipv6Addr> {
        self.subnet6?.derive(self.subnet?, address)
    }

    /// The IPv6 subnet that the network should get; none while it has no IPv4 subnet, or if it does not use
    /// IPv6.
    pub fn wanted_subnet6(&self, cluster: ClusterId) -> Option<Subnet6> {
        if !self.spec.ipv6 && !self.spec.ingress {
            return None;
        }
        let subnet = self.subnet?;
        Some(self.spec.subnet6.unwrap_or_else(|| Subnet6::chosen(cluster, subnet)))
    }

    /// The first and last address that may be allocated, including the gateway's; none while there is no
    /// subnet.
    pub fn assignable(&self) -> Option<RangeInclusive<Ipv4Addr>> {
        let subnet = self.subnet?;
        let first = subnet.host(1)?;
        let last = subnet.host(subnet.hosts())?;
        let range = self.spec.ip_range.filter(|range| subnet.contains(range.address)).unwrap_or(subnet);
        Some(first.max(range.address)..=last.min(range.last()))
    }
}
