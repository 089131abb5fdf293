//! A virtual address or published port, as the nft maps need it.

use std::fmt;
use std::net::IpAddr;

use skep_model::{EndpointService, Protocol, PublishedPort};

use super::KeyKind;
use crate::host::address_pairs::AddressPairs;
use crate::kernel::family::{Family, from_octets, octets};
use crate::kernel::nft::Field;

/// Numbers of the IP protocols.
const TCP: u8 = 6;
const UDP: u8 = 17;

/// A virtual address or published port that leads to a service.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Key {
    /// A virtual address.
    Vip(IpAddr),
    /// A port of this host: on one address, or on all.
    Port(Protocol, u16, Option<IpAddr>),
}

impl Key {
    pub(crate) fn of_port(port: &PublishedPort) -> Self {
        Self::Port(port.protocol, port.published, port.address)
    }

    /// All virtual addresses and published ports of the service.
    pub(crate) fn of_service(service: &EndpointService) -> impl Iterator<Item = Self> {
        let vips = service.vips.iter().filter_map(|vip| vip.address.map(|vip| Self::Vip(vip.into())));
        vips.chain(service.published.iter().map(Self::of_port))
    }

    /// The corresponding key for IPv6, if there is one.
    pub(crate) fn in_ipv6(self, address_pairs: &AddressPairs) -> Option<Self> {
        match self {
            Self::Vip(IpAddr::V4(vip)) => address_pairs.of(vip).map(|vip| Self::Vip(vip.into())),
            Self::Port(_, _, Some(IpAddr::V4(_))) => None,
            Self::Port(..) | Self::Vip(IpAddr::V6(_)) => Some(self),
        }
    }

    /// Whether it belongs into the table of this family; a port on all addresses belongs into both.
    pub(crate) fn is_of(self, family: Family) -> bool {
        match self {
            Self::Port(_, _, None) => true,
            Self::Vip(address) | Self::Port(_, _, Some(address)) => Family::of(address) == family,
        }
    }

    /// Whether it is this port, on any address.
    pub(crate) fn is_port(self, protocol: Protocol, port: u16) -> bool {
        matches!(self, Self::Port(own, number, _) if (own, number) == (protocol, port))
    }

    /// The maps that it is in.
    pub(crate) fn kind(self) -> KeyKind {
        match self {
            Self::Vip(_) => KeyKind::Vip,
            Self::Port(_, _, None) => KeyKind::Port,
            Self::Port(_, _, Some(_)) => KeyKind::PortAt,
        }
    }

    /// Its bytes in the maps, and in the registers that hold the values of a packet.
    pub(crate) fn bytes(self) -> Vec<u8> {
        match self {
            Self::Vip(vip) => octets(vip),
            Self::Port(protocol, port, address) => {
                let number = match protocol {
                    Protocol::Tcp => TCP,
                    Protocol::Udp => UDP,
                };
                let [high, low] = port.to_be_bytes();
                let mut key = address.map_or_else(Vec::new, octets);
                key.extend([number, 0, 0, 0, high, low, 0, 0]);
                key
            }
        }
    }

    /// Reads a key of this kind from the start of these bytes of a map element. Also returns the remaining
    /// bytes.
    pub(crate) fn read(family: Family, kind: KeyKind, bytes: &[u8]) -> Option<(Self, &[u8])> {
        let (address, rest) = match kind {
            KeyKind::Port => (None, bytes),
            KeyKind::Vip | KeyKind::PortAt => {
                let length = usize::try_from(Field::Address.length(family)).ok()?;
                let (address, rest) = bytes.split_at_checked(length)?;
                (Some(from_octets(address)?), rest)
            }
        };
        if kind == KeyKind::Vip {
            return Some((Self::Vip(address?), rest));
        }
        let ([protocol, _, _, _, high, low, _, _], rest) = rest.split_first_chunk::<8>()?;
        let protocol = match *protocol {
            TCP => Protocol::Tcp,
            UDP => Protocol::Udp,
            _ => return None,
        };
        Some((Self::Port(protocol, u16::from_be_bytes([*high, *low]), address), rest))
    }
}

impl fmt::Display for Key {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Vip(vip) => write!(out, "vip-{vip}"),
            Self::Port(protocol, port, None) => write!(out, "port-{protocol}-{port}"),
            Self::Port(protocol, port, Some(address)) => write!(out, "port-{protocol}-{port}-{address}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::net::{Ipv4Addr, Ipv6Addr};

    use super::*;

    #[test]
    fn what_stands_in_a_map_tells_the_key() {
        let keys = [
            (Family::V4, Key::Vip(Ipv4Addr::new(10, 0, 1, 2).into())),
            (Family::V6, Key::Vip(Ipv6Addr::new(0xfd00, 1, 0, 0, 0, 0, 0, 2).into())),
            (Family::V4, Key::Port(Protocol::Tcp, 80, None)),
            (Family::V6, Key::Port(Protocol::Tcp, 80, None)),
            (Family::V4, Key::Port(Protocol::Udp, 53, Some(Ipv4Addr::LOCALHOST.into()))),
            (Family::V6, Key::Port(Protocol::Udp, 53, Some(Ipv6Addr::LOCALHOST.into()))),
        ];
        for (family, key) in keys {
            let bytes = [key.bytes(), vec![7, 8]].concat();
            assert_eq!(Key::read(family, key.kind(), &bytes), Some((key, [7, 8].as_slice())));
            assert_eq!(Key::read(family, key.kind(), &key.bytes()[1..]), None);
        }
        assert_eq!(Key::read(Family::V4, KeyKind::Port, &[1, 0, 0, 0, 0, 80, 0, 0]), None);
    }
}
