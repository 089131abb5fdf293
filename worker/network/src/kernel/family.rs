//! Address families, and how the kernel's interfaces treat them differently.
//!
//! How IPv6 works here: a network always has an IPv4 subnet, and may have an IPv6 subnet too. A container's
//! IPv6 address is derived from its IPv4 address (`proto/model/src/network/subnet6.rs`), so only one address is
//! allocated and sent to nodes. `host/address_pairs.rs` finds the other one, also for DNS.
//!
//! In the kernel, each family has an nft table of its own. Both are made by the same code and change in one
//! transaction. Routes and neighbours are also made by shared code, which asks [`Family`] where the two
//! differ. A node reports whether it has IPv6; one that has none gets no IPv6 connections.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

/// IPv4 or IPv6, with the values that the kernel's interfaces use for each.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Family {
    /// IPv4.
    V4,
    /// IPv6.
    V6,
}

impl Family {
    pub(crate) const ALL: [Self; 2] = [Self::V4, Self::V6];

    /// The family of an address.
    pub(crate) fn of(address: IpAddr) -> Self {
        if address.is_ipv4() { Self::V4 } else { Self::V6 }
    }

    /// `AF_INET` or `AF_INET6` of linux/socket.h; nftables' `NFPROTO_*` have the same values.
    pub(crate) fn number(self) -> u8 {
        match self {
            Self::V4 => 2,
            Self::V6 => 10,
        }
    }

    /// Length of an address in bits.
    pub(crate) fn bits(self) -> u8 {
        match self {
            Self::V4 => 32,
            Self::V6 => 128,
        }
    }

    /// The unspecified address, which stands for all addresses of a host.
    pub(crate) fn unspecified(self) -> IpAddr {
        match self {
            Self::V4 => Ipv4Addr::UNSPECIFIED.into(),
            Self::V6 => Ipv6Addr::UNSPECIFIED.into(),
        }
    }
}

/// An address in network byte order.
pub(crate) fn octets(address: IpAddr) -> Vec<u8> {
    match address {
        IpAddr::V4(address) => address.octets().to_vec(),
        IpAddr::V6(address) => address.octets().to_vec(),
    }
}

/// Reads an address from the bytes of a packet or of the kernel's answer; none if the length is wrong.
pub(crate) fn from_octets(bytes: &[u8]) -> Option<IpAddr> {
    let four = <[u8; 4]>::try_from(bytes).map(IpAddr::from);
    four.or_else(|_| <[u8; 16]>::try_from(bytes).map(IpAddr::from)).ok()
}
