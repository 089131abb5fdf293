//! The sets that the rules use, and their elements.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

use crate::host::range::Range;
use crate::host::tunnel::Number;
use crate::kernel::family::{Family, from_octets, octets};
use crate::kernel::nft::{Element, Field, Set, Value};

const fn addresses(name: &'static str) -> Set {
    Set { name, fields: &[Field::Address], ranges: false, value: Value::None }
}

const fn pairs(name: &'static str) -> Set {
    Set { name, fields: &[Field::Address, Field::Address], ranges: false, value: Value::None }
}

const fn turns_of_ports(name: &'static str) -> Set {
    Set { name, fields: &[Field::Port], ranges: false, value: Value::Verdict }
}

const fn map(name: &'static str, fields: &'static [Field], value: Value) -> Set {
    Set { name, fields, ranges: false, value }
}

/// ([`link_key`] of a container . its address).
pub(crate) const SOURCES: Set =
    Set { name: "sources", fields: &[Field::Link, Field::Address], ranges: false, value: Value::None };
/// (address . the same address) of each container.
pub(crate) const OWN: Set = pairs("own");
/// The addresses that may reach outside.
pub(crate) const EGRESS: Set = addresses("egress");
/// (subnet . the same subnet) of each network.
pub(crate) const SAME: Set = Set { ranges: true, ..pairs("same") };
/// The subnets of all networks.
pub(crate) const SUBNETS: Set = Set { ranges: true, ..addresses("subnets") };
/// (subnet . the same subnet) of each network that is encrypted between nodes.
pub(crate) const SEALED: Set = Set { ranges: true, ..pairs("sealed") };
/// (subnet . the same subnet) of the ingress network.
pub(crate) const INGRESS: Set = Set { ranges: true, ..pairs("ingress") };
/// Services have no chains of their own but elements in maps. When an element changes, the kernel checks only
/// that element. For each new rule or jump to a chain it checks all jumps again.
const ADDRESS: Value = Value::Data(&[Field::Address]);
const ADDRESS_AND_PORT: Value = Value::Data(&[Field::Address, Field::Port]);

/// (virtual address . how a task is chosen).
pub(crate) const VIPS: Set = map("vips", &[Field::Address, Field::Number], Value::None);
/// (virtual address . index) to the address of a task.
pub(crate) const VIP_TARGETS: Set = Set { name: "vip-targets", value: ADDRESS, ..VIPS };
/// The last byte of a virtual address to the chain that chooses a task.
pub(crate) const VIP_TURNS: Set = Set { value: Value::Verdict, ..addresses("vip-turns") };
/// (protocol . port . how a task is chosen).
pub(crate) const PUBLISHED: Set =
    map("published", &[Field::Protocol, Field::Port, Field::Number], Value::None);
/// (protocol . port . index) to a task's address and port.
pub(crate) const PUBLISHED_TARGETS: Set =
    Set { name: "published-targets", value: ADDRESS_AND_PORT, ..PUBLISHED };
/// The last byte of a port to the chain that chooses a task.
pub(crate) const PUBLISHED_TURNS: Set = turns_of_ports("published-turns");
/// (address of this host . protocol . port . how a task is chosen).
pub(crate) const PUBLISHED_AT: Set =
    map("published-at", &[Field::Address, Field::Protocol, Field::Port, Field::Number], Value::None);
/// (address of this host . protocol . port . index) to a task's address and port.
pub(crate) const PUBLISHED_AT_TARGETS: Set =
    Set { name: "published-at-targets", value: ADDRESS_AND_PORT, ..PUBLISHED_AT };
/// The last byte of a port to the chain that chooses a task.
pub(crate) const PUBLISHED_AT_TURNS: Set = turns_of_ports("published-at-turns");
/// The addresses of the other nodes, which may send through the tunnel. The tunnel always uses IPv4.
pub(crate) const PEERS: Set = addresses("peers");
/// The other nodes' addresses inside the tunnel.
pub(crate) const HOPS: Set = addresses("hops");
/// (a node's address . its address inside the tunnel) of each other node.
pub(crate) const BACK: Set = pairs("back");

pub(crate) const SETS: [&Set; 19] = [
    &SOURCES,
    &OWN,
    &EGRESS,
    &SAME,
    &SUBNETS,
    &SEALED,
    &INGRESS,
    &VIPS,
    &VIP_TARGETS,
    &PUBLISHED,
    &PUBLISHED_TARGETS,
    &PUBLISHED_AT,
    &PUBLISHED_AT_TARGETS,
    &VIP_TURNS,
    &PUBLISHED_TURNS,
    &PUBLISHED_AT_TURNS,
    &PEERS,
    &HOPS,
    &BACK,
];

/// Is set in the indexes of links in [`SOURCES`]. Without it, `nft` would list the links by name, and could not load that list after a reboot.
pub(super) const UNNAMED_LINK: u32 = 1 << 30;

/// How [`SOURCES`] names the link with this index.
pub(crate) fn link_key(index: u32) -> [u8; 4] {
    (index ^ UNNAMED_LINK).to_ne_bytes()
}

/// Converts an element of [`SOURCES`] from version 0.5 or earlier, which has the plain index. None for any other.
pub(crate) fn upgraded_source(element: &Element) -> Option<Element> {
    let Element::Key(key) = element else { return None };
    let (index, address) = key.split_first_chunk()?;
    let index = u32::from_ne_bytes(*index);
    (index & UNNAMED_LINK == 0).then(|| Element::Key([&link_key(index), address].concat()))
}

/// The elements of [`SUBNETS`] and of a set of pairs like [`SAME`] for these ranges, which do not overlap.
pub(crate) fn range_elements<'a>(ranges: impl Iterator<Item = &'a Range>) -> (Vec<Element>, Vec<Element>) {
    let mut plain = Vec::new();
    let mut pairs = Vec::new();
    for range in ranges {
        let [first, last] = range.edges().map(octets);
        let twice = |bytes: &[u8]| [bytes, bytes].concat();
        pairs.push(Element::Range { first: twice(&first), last: twice(&last) });
        plain.push(Element::Key(first));
        plain.extend(range.behind().map(|behind| Element::RangeEnd(octets(behind))));
    }
    (plain, pairs)
}

/// Reads the range from an element of a set of pairs like [`SAME`].
pub(crate) fn range_of_element(element: &Element) -> Option<Range> {
    let Element::Range { first, last } = element else { return None };
    let half = |bytes: &[u8]| from_octets(bytes.get(..bytes.len() / 2)?);
    Some(Range::new(half(first)?, half(last)?))
}

/// The elements of [`PEERS`], [`HOPS`] and [`BACK`] for these nodes. In IPv6 only the addresses inside the
/// tunnel are known.
pub(crate) fn peer_elements(family: Family, peers: &BTreeMap<Number, Ipv4Addr>) -> PeerElements {
    let hop = |number: &Number| octets(number.hop_in(family));
    let hops = peers.keys().map(|number| Element::Key(hop(number))).collect();
    if family == Family::V6 {
        return [(&PEERS, BTreeSet::new()), (&HOPS, hops), (&BACK, BTreeSet::new())];
    }
    let key = |address: &Ipv4Addr| address.octets().to_vec();
    let pair = |(number, address): (&Number, &Ipv4Addr)| Element::Key([key(address), hop(number)].concat());
    [
        (&PEERS, peers.values().map(|address| Element::Key(key(address))).collect()),
        (&HOPS, hops),
        (&BACK, peers.iter().map(pair).collect()),
    ]
}

/// Sets, each with its elements for other nodes.
pub(crate) type PeerElements = [(&'static Set, BTreeSet<Element>); 3];

/// Reads the node from an element of [`BACK`].
pub(crate) fn peer_of_pair(element: &Element) -> Option<(Number, Ipv4Addr)> {
    let Element::Key(key) = element else { return None };
    let address = |bytes: &[u8]| bytes.first_chunk::<4>().map(|octets| Ipv4Addr::from(*octets));
    Some((Number::of_hop(address(key.get(4..)?)?)?, address(key)?))
}

/// Reads the node from an element of [`HOPS`].
pub(crate) fn peer_of_hop(element: &Element) -> Option<Number> {
    let Element::Key(key) = element else { return None };
    Number::of_any_hop(from_octets(key)?)
}
