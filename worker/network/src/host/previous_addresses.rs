//! Finds the addresses of a container that a previous daemon attached.

use std::net::{IpAddr, Ipv4Addr};

use skep_model::{NetworkId, Subnet};

use super::range::Range;
use super::ruleset::{EGRESS, SOURCES, link_key};
use super::{Host, links};
use crate::Result;
use crate::kernel::family::Family;
use crate::kernel::nft::{Element, elements};
use crate::sandbox::Address;

/// Placeholder for the id of a network of which only the subnet is known.
const UNKNOWN: NetworkId = NetworkId::new(0);

impl Host {
    /// The addresses that a previous daemon gave the container on this link, read from the kernel because
    /// there is no other record of them. IPv6 addresses are not found.
    pub(crate) fn left_addresses(&mut self, link: &str) -> Result<Vec<Address>> {
        let Some(index) = links::find(&mut self.route, link)? else { return Ok(Vec::new()) };
        let Some(table) = self.tables.iter().find(|table| table.family == Family::V4) else {
            return Ok(Vec::new());
        };
        let outside = elements(&mut self.filter, table.name(), &EGRESS)?;
        let sources = elements(&mut self.filter, table.name(), &SOURCES)?;
        let address = |source: &Element| {
            let Element::Key(key) = source else { return None };
            let octets: [u8; 4] = key.strip_prefix(&link_key(index))?.try_into().ok()?;
            let address = Ipv4Addr::from(octets);
            let subnet = table.frame.subnets.iter().find_map(|range| subnet_with(*range, address))?;
            let internal = !outside.contains(&Element::Key(octets.to_vec()));
            Some(Address {
                network: UNKNOWN,
                address,
                subnet,
                subnet6: None,
                internal,
                names: Vec::new(),
                host: None,
                chosen6: None,
                link: Default::default(),
            })
        };
        Ok(sources.iter().filter_map(address).collect())
    }
}

/// The range as a subnet, if it contains the address.
fn subnet_with(range: Range, address: Ipv4Addr) -> Option<Subnet> {
    let [IpAddr::V4(first), IpAddr::V4(last)] = range.edges() else { return None };
    let prefix_bits = u8::try_from((first.to_bits() ^ last.to_bits()).leading_zeros()).ok()?;
    (first..=last).contains(&address).then_some(Subnet { address: first, prefix_bits })
}
