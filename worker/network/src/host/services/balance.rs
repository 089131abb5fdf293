//! The targets of a virtual address or published port, and their elements in the nft maps.

use std::net::IpAddr;

use super::{Chooser, Key};
use crate::kernel::family::{from_octets, octets};
use crate::kernel::nft::{Element, Set};

/// The target of a connection: an address, and a port if the port changes.
pub(crate) type Target = (IpAddr, Option<u16>);

/// The targets of a virtual address or published port.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Balance {
    /// Possible targets; connections are refused if there are none.
    pub(crate) targets: Vec<Target>,
    /// Whether connections from one address always go to the same target, as long as the targets do not
    /// change. Otherwise they go to one target after the other.
    pub(crate) by_source: bool,
}

impl Balance {
    /// The map elements for this key: the first determines how a task is chosen, the others are the possible
    /// targets.
    pub(super) fn elements(&self, key: Key) -> Vec<(&'static Set, Element)> {
        let bytes = key.bytes();
        let behind = |number: u32| [bytes.as_slice(), &number.to_ne_bytes()].concat();
        let first = Element::Key(behind(Chooser::of(key, self).number()));
        let target = |(place, (address, port)): (u32, &Target)| {
            let mut value = octets(*address);
            value.extend(port.iter().flat_map(|port| [port.to_be_bytes(), [0; 2]].concat()));
            Element::Value { key: behind(place), value }
        };
        let targets = (0..u32::from(Chooser::MAX)).zip(&self.targets).map(target);
        let targets = targets.map(|element| (key.kind().targets(), element));
        std::iter::once((key.kind().choices(), first)).chain(targets).collect()
    }

    /// Reads a target from the value of an element.
    pub(super) fn target(value: &[u8]) -> Option<Target> {
        // An address in IPv4 has the size of a register, one in IPv6 that of four. A port follows it, padded
        // to a whole register.
        let length = if value.len() < 16 { 4 } else { 16 };
        let port = value.get(length..length + 2).and_then(|bytes| bytes.first_chunk().copied());
        Some((from_octets(value.get(..length)?)?, port.map(u16::from_be_bytes)))
    }
}
