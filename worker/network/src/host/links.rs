//! Netlink messages for links, addresses and routes. The numbers come from linux/rtnetlink.h and
//! linux/if_link.h.

use std::collections::BTreeSet;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::os::fd::{AsRawFd, BorrowedFd};

use nix::errno::Errno;

use crate::kernel::family::{Family, from_octets};
use crate::kernel::netlink::{Message, NetlinkSocket, first_attribute, read_u32, rtm, text};
use crate::kernel::sysctl::LOOSE;
use crate::sandbox::Address;
use crate::{NetworkError, Result};

/// The group of all our links on the host's side ("sk"); the firewall rules match on it.
pub const LINK_GROUP: u32 = 0x736b;
/// The protocol number of all our routes; list them with `ip route show proto 115`.
pub const ROUTE_PROTOCOL: u8 = 115;
/// The gateway in each container's default route. Every host-side link has this address.
pub const GATEWAY: Ipv4Addr = Ipv4Addr::new(169, 254, 1, 1);
/// The same for IPv6.
pub(crate) const GATEWAY6: Ipv6Addr = Ipv6Addr::new(0xfe80, 0, 0, 0, 0, 0, 0, 1);
/// Each host-side link is a network of its own, so all can share one hardware address.
pub(super) const GATEWAY_MAC: [u8; 6] = [0x02, 0x73, 0x6b, 0x00, 0x00, 0x01];

/// A higher metric than that of the kernel's own route to ::1.
const LOOPBACK_METRIC: u32 = 0x0001_0000;
pub(super) const REPLACE: u16 = 0x100;
pub(super) const EXCLUSIVE: u16 = 0x200;
pub(crate) const CREATE: u16 = 0x400;
pub(super) const UP: u32 = 1;

/// A link as the kernel shows it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Link {
    pub(crate) index: u32,
    pub(crate) name: String,
    pub(crate) group: u32,
}

/// The name of a container's link on the host: `sk` and 48 bits of the id's FNV-1a hash.
pub(crate) fn link_name(container: &str) -> String {
    let hash = container.bytes().fold(0xcbf2_9ce4_8422_2325_u64, |hash, byte| {
        (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3)
    });
    format!("sk{:012x}", hash >> 16)
}

/// Whether this is the name of a link to a container. Its addresses are for that container alone.
pub fn is_container_link(name: &str) -> bool {
    let hash = name.strip_prefix("sk").unwrap_or_default();
    hash.len() == 12 && hash.bytes().all(|byte| byte.is_ascii_hexdigit())
}

/// The hardware address of a container's end: the chosen one, or a locally administered one derived from its first address.
pub(crate) fn container_mac(addresses: &[Address]) -> [u8; 6] {
    let derived = mac_of(addresses.first().map_or(Ipv4Addr::UNSPECIFIED, |address| address.address));
    addresses.iter().find_map(|entry| entry.link.mac).unwrap_or(derived)
}

/// The name of a container's end.
pub(super) fn inner_name(addresses: &[Address]) -> &str {
    addresses.iter().find_map(|entry| entry.link.name.as_deref()).unwrap_or("eth0")
}

pub(super) fn find_inner(socket: &mut NetlinkSocket, name: &str) -> Result<u32> {
    find(socket, name)?
        .ok_or_else(|| NetworkError::Answer { action: format!("find {name} in the container") })
}

fn mac_of(address: Ipv4Addr) -> [u8; 6] {
    let [first, second, third, fourth] = address.octets();
    [0x02, 0x6b, first, second, third, fourth]
}

/// The usual notation, `aa:bb:..`.
pub(crate) fn shown_mac(mac: [u8; 6]) -> String {
    mac.map(|byte| format!("{byte:02x}")).join(":")
}

pub(crate) fn link_header(index: u32, flags: u32, changed: u32) -> [u8; 16] {
    let mut header = [0; 16];
    header[4..8].copy_from_slice(&index.to_ne_bytes());
    header[8..12].copy_from_slice(&flags.to_ne_bytes());
    header[12..16].copy_from_slice(&changed.to_ne_bytes());
    header
}

/// Creates a veth pair whose other end appears in the namespace.
pub(crate) fn make_pair(name: &str, addresses: &[Address], mtu: u32, namespace: BorrowedFd<'_>) -> Message {
    let mut message = Message::new(
        rtm::NEW_LINK,
        CREATE | EXCLUSIVE,
        &link_header(0, 0, 0),
        format!("make the link {name}"),
    );
    let ends = |message: &mut Message, name: &str, mac: &[u8]| {
        // One queue per end; the default is one per possible processor.
        message.text(3, name).bytes(1, mac).ne32(4, mtu).ne32(31, 1).ne32(32, 1);
    };
    ends(&mut message, name, &GATEWAY_MAC);
    message.ne32(27, LINK_GROUP);
    message.nest(18, |info| {
        info.text(1, "veth").nest(2, |data| {
            data.nest(1, |peer| {
                peer.body.extend_from_slice(&link_header(0, 0, 0));
                ends(peer, inner_name(addresses), &container_mac(addresses));
                peer.ne32(28, namespace.as_raw_fd().cast_unsigned());
            });
        });
    });
    message
}

pub(super) fn set_link(index: u32, flags: u32, action: &str) -> Message {
    Message::new(rtm::SET_LINK, 0, &link_header(index, flags, flags), action)
}

/// Keeps the kernel from creating IPv6 addresses on the link by itself.
pub(crate) fn without_own_ipv6(index: u32) -> Message {
    let mut message = set_link(index, 0, "keep the kernel's IPv6 addresses off a link");
    message.nest(26, |families| {
        families.nest(10, |inner| {
            inner.bytes(8, &[1]);
        });
    });
    message
}

/// Brings the host's end up. 127.0.0.1 is allowed as a source address on it, for ports published to
/// localhost.
pub(crate) fn up_on_host(index: u32) -> Message {
    let mut message = set_link(index, UP, "bring a link up");
    message.nest(26, |families| {
        families.nest(2, |inner| {
            // IPV4_DEVCONF_ROUTE_LOCALNET, _SEND_REDIRECTS, _RP_FILTER of linux/ip.h. Our rules check source
            // addresses. The kernel's own check must be loose: with `src_valid_mark`, which VPNs set, it
            // would also look up the return route of marked packets.
            inner.nest(1, |conf| {
                conf.ne32(26, 1).ne32(6, 0).ne32(8, LOOSE);
            });
        });
    });
    message
}

/// Brings a link up.
pub(crate) fn up(index: u32) -> Message {
    set_link(index, UP, "bring a link up")
}

pub(crate) fn set_mtu(index: u32, mtu: u32) -> Message {
    let mut message = set_link(index, 0, "change the MTU of a link");
    message.ne32(4, mtu);
    message
}

/// Deletes a link, with its other end and its routes.
pub(crate) fn delete(index: u32) -> Message {
    Message::new(rtm::DELETE_LINK, 0, &link_header(index, 0, 0), "delete a link")
}

/// Gives a link a single-host address with global scope.
pub(crate) fn address(index: u32, address: impl Into<IpAddr>) -> Message {
    let address = address.into();
    scoped_address(index, address, Family::of(address).bits(), 0)
}

/// The same, but the kernel never chooses it as a source address: in IPv4 by host scope (`RT_SCOPE_HOST`), in
/// IPv6 because it is deprecated from the start.
pub(super) fn hidden_address(index: u32, address: impl Into<IpAddr>) -> Message {
    let address = address.into();
    let mut message = scoped_address(index, address, Family::of(address).bits(), 254);
    if address.is_ipv6() {
        // IFA_CACHEINFO: preferred lifetime zero, valid forever.
        message.bytes(6, &[[0; 4], [0xff; 4], [0; 4], [0; 4]].concat());
    }
    message
}

pub(super) fn scoped_address(index: u32, address: IpAddr, prefix_bits: u8, scope: u8) -> Message {
    let family = Family::of(address);
    // IFA_F_NODAD: no duplicate detection. Nobody else can have these IPv6 addresses, and they are usable at
    // once.
    let flags = if address.is_ipv6() { 2 } else { 0 };
    let mut header = [family.number(), prefix_bits, flags, scope, 0, 0, 0, 0];
    header[4..8].copy_from_slice(&index.to_ne_bytes());
    let mut message = Message::new(
        rtm::NEW_ADDRESS,
        CREATE | REPLACE,
        &header,
        format!("give a link the address {address}"),
    );
    message.address(2, address).address(1, address);
    message
}

/// Adds a permanent neighbour entry, so that no ARP or NDP request is needed.
pub(crate) fn neighbour(index: u32, address: impl Into<IpAddr>, mac: [u8; 6]) -> Message {
    let address = address.into();
    let mut header = [Family::of(address).number(), 0, 0, 0, 0, 0, 0, 0, 0x80, 0, 0, 0];
    header[4..8].copy_from_slice(&index.to_ne_bytes());
    let mut message =
        Message::new(rtm::NEW_NEIGHBOUR, CREATE | REPLACE, &header, format!("fix the neighbour {address}"));
    message.address(1, address).bytes(2, &mac);
    message
}

/// A route's destination, gateway and source.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Route {
    pub(crate) destination: IpAddr,
    pub(crate) bits: u8,
    pub(crate) gateway: Option<IpAddr>,
    pub(crate) source: Option<IpAddr>,
}

pub(super) fn route_message(kind: u16, flags: u16, index: u32, route: &Route, action: String) -> Message {
    // Table main, type unicast; scope link if there is no gateway.
    let scope = if route.gateway.is_some() { 0 } else { 253 };
    let family = Family::of(route.destination).number();
    let header = [family, route.bits, 0, 0, 254, ROUTE_PROTOCOL, scope, 1, 0, 0, 0, 0];
    let mut message = Message::new(kind, flags, &header, action);
    if route.bits > 0 {
        message.address(1, route.destination);
    }
    if let Some(gateway) = route.gateway {
        message.address(5, gateway);
    }
    if let Some(source) = route.source {
        message.address(7, source);
    }
    message.ne32(4, index);
    message
}

/// Adds or replaces a route.
pub(crate) fn route(index: u32, route: &Route) -> Message {
    let action = format!("add the route to {}/{}", route.destination, route.bits);
    route_message(rtm::NEW_ROUTE, CREATE | REPLACE, index, route, action)
}

/// The host's route to a container's address.
pub(crate) fn host_route(destination: impl Into<IpAddr>) -> Route {
    let destination = destination.into();
    Route { destination, bits: Family::of(destination).bits(), gateway: None, source: None }
}

/// Accepts packets to ::1 on a link. These are replies to connections that the host made from ::1 to one of
/// its own ports, which leads to a task. Without this route they are dropped, because IPv6 has no
/// `route_localnet`. The kernel drops packets that were sent to ::1 by others earlier.
pub(super) fn loopback_route(index: u32) -> Message {
    // Table local, type local. Each link has its own metric, so that its route does not replace another
    // link's.
    let header = [Family::V6.number(), 128, 0, 0, 255, ROUTE_PROTOCOL, 0, 2, 0, 0, 0, 0];
    let action = "let replies for ::1 come in by a link";
    let mut message = Message::new(rtm::NEW_ROUTE, CREATE | REPLACE, &header, action);
    message.address(1, Ipv6Addr::LOCALHOST).ne32(4, index).ne32(6, LOOPBACK_METRIC.saturating_add(index));
    message
}

/// Deletes a container's host route.
pub(crate) fn delete_route(index: u32, destination: IpAddr) -> Message {
    let action = format!("delete the route to {destination}");
    route_message(rtm::DELETE_ROUTE, 0, index, &host_route(destination), action)
}

/// Finds a link by name.
pub(crate) fn find(socket: &mut NetlinkSocket, name: &str) -> Result<Option<u32>> {
    let mut message = Message::new(rtm::GET_LINK, 0, &link_header(0, 0, 0), format!("find the link {name}"));
    message.text(3, name);
    match socket.ask(message) {
        Ok(answers) => Ok(answers.first().and_then(|body| read_u32(body, 4))),
        Err(NetworkError::Refused { source: Errno::ENODEV, .. }) => Ok(None),
        Err(error) => Err(error),
    }
}

/// The number of packets that a link has received.
pub(super) fn packets_received(socket: &mut NetlinkSocket, name: &str) -> Result<u64> {
    let action = format!("read the counters of the link {name}");
    let mut message = Message::new(rtm::GET_LINK, 0, &link_header(0, 0, 0), &action);
    message.text(3, name);
    // The first field of IFLA_STATS64.
    let count =
        |body: &Vec<u8>| Some(u64::from_ne_bytes(*first_attribute(body.get(16..)?, 23)?.first_chunk()?));
    socket.ask(message)?.first().and_then(count).ok_or(NetworkError::Answer { action })
}

/// All our links on this host.
pub(crate) fn ours(socket: &mut NetlinkSocket) -> Result<Vec<Link>> {
    let answers = socket.dump(Message::new(rtm::GET_LINK, 0, &link_header(0, 0, 0), "list the links"))?;
    let links = answers.iter().filter_map(|body| {
        let attributes = body.get(16..)?;
        let name = text(first_attribute(attributes, 3)?);
        let group = first_attribute(attributes, 27).and_then(|value| read_u32(value, 0))?;
        Some(Link { index: read_u32(body, 4)?, name, group })
    });
    Ok(links.filter(|link| link.group == LINK_GROUP && link.name.starts_with("sk")).collect())
}

/// The names of other programs' links that begin as ours do, so that the pattern `sk+` of a firewall matches them.
pub(crate) fn namesakes(socket: &mut NetlinkSocket) -> Result<Vec<String>> {
    let answers = socket.dump(Message::new(rtm::GET_LINK, 0, &link_header(0, 0, 0), "list the links"))?;
    let names = answers.iter().filter_map(|body| first_attribute(body.get(16..)?, 3).map(text));
    Ok(names
        .filter(|name| name.starts_with("sk") && !name.starts_with("skep") && !is_container_link(name))
        .collect())
}

/// The names of the host's bridges.
pub(crate) fn bridges(socket: &mut NetlinkSocket) -> Result<Vec<String>> {
    let answers = socket.dump(Message::new(rtm::GET_LINK, 0, &link_header(0, 0, 0), "list the links"))?;
    let name = |body: &Vec<u8>| {
        let attributes = body.get(16..)?;
        // IFLA_INFO_KIND in IFLA_LINKINFO, and IFLA_IFNAME.
        let kind = text(first_attribute(first_attribute(attributes, 18)?, 1)?);
        first_attribute(attributes, 3).filter(|_| kind == "bridge").map(text)
    };
    Ok(answers.iter().filter_map(name).collect())
}

/// A link, and an address with a route through it.
pub(crate) type LinkRoute = (u32, IpAddr);

/// The links that are up, and the routes to single addresses.
pub(crate) fn state(socket: &mut NetlinkSocket) -> Result<(BTreeSet<u32>, BTreeSet<LinkRoute>)> {
    let links = socket.dump(Message::new(rtm::GET_LINK, 0, &link_header(0, 0, 0), "list the links"))?;
    let index_if_up = |body: &Vec<u8>| {
        // `ifi_flags` of linux/rtnetlink.h.
        let up = read_u32(body, 8)? & UP != 0;
        read_u32(body, 4).filter(|_| up)
    };
    let mut led = BTreeSet::new();
    for family in Family::ALL {
        let to_one = |body: &Vec<u8>| {
            let attributes = body.get(12..)?;
            // Only routes of the main table to whole addresses.
            let main =
                [body.first()?, body.get(1)?, body.get(4)?] == [&family.number(), &family.bits(), &254];
            let address = from_octets(first_attribute(attributes, 1)?)?;
            let link = first_attribute(attributes, 4).and_then(|value| read_u32(value, 0))?;
            main.then_some((link, address))
        };
        let header = [family.number(), 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0];
        match socket.dump(Message::new(rtm::GET_ROUTE, 0, &header, "list the routes")) {
            Ok(routes) => led.extend(routes.iter().filter_map(to_one)),
            // A kernel without IPv6 has no IPv6 routes.
            Err(NetworkError::Refused { .. }) if family == Family::V6 => {}
            Err(error) => return Err(error),
        }
    }
    Ok((links.iter().filter_map(index_if_up).collect(), led))
}

pub(crate) fn delete_address(index: u32, address: IpAddr) -> Message {
    let family = Family::of(address);
    let mut header = [family.number(), family.bits(), 0, 0, 0, 0, 0, 0];
    header[4..8].copy_from_slice(&index.to_ne_bytes());
    let mut message =
        Message::new(rtm::DELETE_ADDRESS, 0, &header, format!("take the address {address} from a link"));
    // With IFA_LOCAL alone, an IPv4 address matches whatever its prefix is.
    message.address(2, address);
    message
}

/// Configures the host's side of a link.
pub(crate) fn configure_host(socket: &mut NetlinkSocket, index: u32, addresses: &[Address]) -> Result<()> {
    let mut messages = vec![up_on_host(index), address(index, GATEWAY)];
    if addresses.iter().any(|entry| entry.subnet6.is_some()) {
        messages.extend([address(index, GATEWAY6), loopback_route(index)]);
    }
    messages.extend(addresses.iter().filter_map(|entry| Some(hidden_address(index, entry.host?))));
    let mac = container_mac(addresses);
    for own in addresses.iter().flat_map(Address::both) {
        messages.push(route(index, &host_route(own)));
        messages.push(neighbour(index, own, mac));
    }
    socket.all(&messages, &[])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_fit_an_interface() {
        let name = link_name("1f2e3d4c5b6a");
        assert_eq!(name.len(), 14);
        assert_ne!(name, link_name("1f2e3d4c5b6b"));
        assert!(is_container_link(&name) && !is_container_link("skep-vx") && !is_container_link("eth0"));
    }
}
