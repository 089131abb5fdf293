//! Reads from the kernel the neighbours, routes and rules that belong to the tunnel.

use std::collections::BTreeSet;
use std::net::IpAddr;

use super::entry::{
    FAMILY_BRIDGE, MAIN, METRIC_MTU, NEIGHBOUR_MAC, NEIGHBOUR_TO, OF_KERNEL, PERMANENT, ROUTE_GATEWAY,
    ROUTE_METRICS, ROUTE_OUT, ROUTE_TABLE, ROUTE_TO, RULE_GOTO, RULE_MARK, RULE_PRIORITY, RULE_PROTOCOL,
    RULE_TABLE,
};
use super::{Kind, Number, TunnelEntry};
use crate::host::links::ROUTE_PROTOCOL;
use crate::kernel::family::{Family, from_octets};
use crate::kernel::netlink::{Message, NetlinkSocket, first_attribute, read_u32, rtm};
use crate::{NetworkError, Result};

/// Our routing rules for a link, whether or not the link exists.
pub(crate) fn rules(socket: &mut NetlinkSocket, kind: Kind) -> Result<BTreeSet<TunnelEntry>> {
    let mut entries = BTreeSet::new();
    for family in Family::ALL {
        let answers = list_rules(socket, family)?;
        // A gate after the rule for packets to this host has no effect and does not count.
        let local = answers.iter().position(|body| is_local_rule(body)).filter(|_| family == Family::V6);
        let counts = |at: usize, body: &Vec<u8>| !is_gate(body) || local.is_none_or(|local| at < local);
        let ours = answers.iter().enumerate().filter(|(at, body)| counts(*at, body));
        entries.extend(ours.filter_map(|(_, body)| rule(body, kind, family)));
    }
    Ok(entries)
}

/// The host's routing rules of a family, in order.
pub(super) fn list_rules(socket: &mut NetlinkSocket, family: Family) -> Result<Vec<Vec<u8>>> {
    list(socket, rtm::GET_RULE, family, "list the routing rules")
}

/// Whether a rule is one of our gates, for either link.
pub(super) fn is_gate(body: &[u8]) -> bool {
    Kind::ALL.into_iter().any(|kind| {
        Family::ALL.into_iter().any(|family| rule(body, kind, family) == Some(TunnelEntry::Gate(family)))
    })
}

/// All entries that belong to a link, and our rules for it.
pub(crate) fn read(socket: &mut NetlinkSocket, kind: Kind, index: u32) -> Result<BTreeSet<TunnelEntry>> {
    let mut entries = rules(socket, kind)?;
    let bridge = [FAMILY_BRIDGE, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0];
    let forwards =
        socket.dump(Message::new(rtm::GET_NEIGHBOUR, 0, &bridge, "list the forwarding entries"))?;
    entries.extend(forwards.iter().filter_map(|body| neighbour(body, kind, index)));
    for family in Family::ALL {
        let answers = list(socket, rtm::GET_NEIGHBOUR, family, "list the neighbours")?;
        entries.extend(answers.iter().filter_map(|body| neighbour(body, kind, index)));
        let answers = list(socket, rtm::GET_ROUTE, family, "list the routes")?;
        entries.extend(answers.iter().filter_map(|body| route(body, kind, index)));
    }
    Ok(entries)
}

/// Lists all objects of a kind; a kernel without IPv6 has none for IPv6.
fn list(socket: &mut NetlinkSocket, kind: u16, family: Family, action: &str) -> Result<Vec<Vec<u8>>> {
    let header = [family.number(), 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0];
    match socket.dump(Message::new(kind, 0, &header, action)) {
        Err(NetworkError::Refused { .. }) if family == Family::V6 => Ok(Vec::new()),
        answers => answers,
    }
}

/// Parses `struct fib_rule_hdr` with its attributes.
fn rule(body: &[u8], kind: Kind, family: Family) -> Option<TunnelEntry> {
    let attributes = body.get(12..)?;
    let number = |wanted| first_attribute(attributes, wanted).and_then(|value| read_u32(value, 0));
    // A kernel without IPv6 rules answers with those of all families.
    if *body.first()? != family.number()
        || !matches!(first_attribute(attributes, RULE_PROTOCOL)?, [OF_KERNEL | ROUTE_PROTOCOL])
    {
        return None;
    }
    let mark = number(RULE_MARK)?;
    if number(RULE_GOTO).is_some() {
        let [first, second] = kind.mark_prefix();
        return (mark.to_ne_bytes() == [first, second, 0, 0]).then_some(TunnelEntry::Gate(family));
    }
    let peer = Number::of_table(kind, number(RULE_TABLE)?)?;
    (mark == peer.mark(kind)).then_some(TunnelEntry::Rule(family, peer))
}

/// Parses `struct ndmsg` with its attributes.
fn neighbour(body: &[u8], kind: Kind, index: u32) -> Option<TunnelEntry> {
    let attributes = body.get(12..)?;
    let state = u16::from_ne_bytes(body.get(8..10)?.try_into().ok()?);
    if read_u32(body, 4)? != index || state & PERMANENT == 0 {
        return None;
    }
    let number = Number::of_mac(kind, first_attribute(attributes, NEIGHBOUR_MAC)?)?;
    let to = address(attributes, NEIGHBOUR_TO)?;
    match (*body.first()?, to) {
        (FAMILY_BRIDGE, IpAddr::V4(to)) => Some(TunnelEntry::Forward(number, to)),
        _ => {
            let family = Family::of(to);
            (to == number.hop_in(family)).then_some(TunnelEntry::Neighbour(family, number))
        }
    }
}

/// Parses `struct rtmsg` with its attributes.
fn route(body: &[u8], kind: Kind, index: u32) -> Option<TunnelEntry> {
    let attributes = body.get(12..)?;
    let out = first_attribute(attributes, ROUTE_OUT).and_then(|value| read_u32(value, 0))?;
    if out != index || *body.get(5)? != ROUTE_PROTOCOL {
        return None;
    }
    let hop = address(attributes, ROUTE_GATEWAY)?;
    let (family, number) = (Family::of(hop), Number::of_any_hop(hop)?);
    let table = first_attribute(attributes, ROUTE_TABLE).and_then(|value| read_u32(value, 0))?;
    let metrics = first_attribute(attributes, ROUTE_METRICS).unwrap_or_default();
    let mtu = first_attribute(metrics, METRIC_MTU).and_then(|value| read_u32(value, 0)).unwrap_or(0);
    match (*body.get(1)?, table) {
        (0, table) if table == number.table(kind) => Some(TunnelEntry::Back(family, number, mtu)),
        (bits, MAIN) if bits == family.bits() => {
            Some(TunnelEntry::Route(address(attributes, ROUTE_TO)?, number, mtu))
        }
        _ => None,
    }
}

fn address(attributes: &[u8], kind: u16) -> Option<IpAddr> {
    from_octets(first_attribute(attributes, kind)?)
}

/// `RT_TABLE_LOCAL`.
pub(super) const LOCAL: u8 = 255;

/// Whether a rule from the list is the kernel's own, or identical to it.
pub(super) fn is_local_rule(body: &[u8]) -> bool {
    let number = |kind| number(body, kind);
    // The kernel leaves out a priority of zero.
    number(RULE_TABLE) == Some(LOCAL.into()) && number(RULE_PRIORITY).is_none() && number(RULE_MARK).is_none()
}

pub(super) fn number(body: &[u8], kind: u16) -> Option<u32> {
    read_u32(first_attribute(body.get(12..)?, kind)?, 0)
}
