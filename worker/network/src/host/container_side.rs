//! The addresses and routes of a container's own end of its link.

use std::net::{IpAddr, Ipv4Addr};

use nix::errno::Errno;

use super::links::{
    GATEWAY, GATEWAY_MAC, GATEWAY6, Route, UP, address, container_mac, delete_address, find, find_inner,
    host_route, inner_name, link_header, neighbour, route, route_message, scoped_address, set_link, up,
    without_own_ipv6,
};
use crate::Result;
use crate::kernel::family::Family;
use crate::kernel::netlink::{Message, NetlinkSocket, rtm};
use crate::kernel::sysctl;
use crate::sandbox::Address;

/// A higher metric than that of our routes in a container.
const ON_LINK_METRIC: u32 = 100;

/// Configures a container's side of a link. Must be called in its namespace.
pub(crate) fn configure_container(addresses: &[Address], egress_source: Option<Ipv4Addr>) -> Result<()> {
    let mut socket = NetlinkSocket::route()?;
    let link = inner_name(addresses);
    let eth0 = find_inner(&mut socket, link)?;
    let loopback = find(&mut socket, "lo")?.unwrap_or(1);
    socket.each(&[without_own_ipv6(eth0)])?;
    let mut messages = vec![up(loopback), up(eth0)];
    let sourced = |entry: &Address| egress_source.is_none_or(|source| entry.address == source);
    let source = addresses.iter().find(|entry| sourced(entry)).or(addresses.first());
    let four = |entry: &Address| {
        let subnet = entry.subnet;
        let first = Ipv4Addr::from_bits(subnet.address.to_bits() & subnet.mask());
        Some((entry.address.into(), first.into(), subnet.prefix_bits))
    };
    messages.extend(container_routes(eth0, GATEWAY.into(), addresses, source, four));
    if addresses.iter().any(|entry| entry.subnet6.is_some()) {
        // Must be set before the link comes up. There are no routers, so nothing is accepted from them.
        for (name, value) in [("disable_ipv6", "0"), ("accept_ra", "0"), ("autoconf", "0")] {
            sysctl::write(&format!("net/ipv6/conf/{link}/{name}"), value)?;
        }
        let six = |entry: &Address| {
            let subnet = entry.subnet6?;
            Some((entry.address6()?.into(), subnet.first().into(), subnet.prefix_bits))
        };
        let source = source.filter(|entry| entry.subnet6.is_some());
        let source =
            source.or_else(|| addresses.iter().find(|entry| entry.subnet6.is_some() && !entry.internal));
        messages.extend(container_routes(eth0, GATEWAY6.into(), addresses, source, six));
    }
    socket.all(&messages, &[])?;
    let mut sysctls = addresses.iter().flat_map(|entry| &entry.link.sysctls);
    sysctls
        .try_for_each(|(name, value)| sysctl::write(&name.replace('.', "/").replace("IFNAME", link), value))
}

/// Gives a container's side of a link other addresses than the former ones. Must be called in its namespace.
pub(crate) fn change_container(
    former: &[Address],
    addresses: &[Address],
    egress_source: Option<Ipv4Addr>,
) -> Result<()> {
    let mut socket = NetlinkSocket::route()?;
    let eth0 = find_inner(&mut socket, inner_name(former))?;
    if inner_name(former) != inner_name(addresses) {
        // Kernels before 6.2 rename only a link that is down.
        let down = Message::new(rtm::SET_LINK, 0, &link_header(eth0, 0, UP), "bring a link down");
        let mut rename = set_link(eth0, 0, "rename a link");
        rename.text(3, inner_name(addresses));
        socket.all(&[down, rename], &[])?;
    }
    let mut rename = set_link(eth0, 0, "change a hardware address");
    rename.bytes(1, &container_mac(addresses));
    socket.all(&[rename], &[])?;
    // Otherwise the kernel would delete a new address together with the former one in its subnet.
    sysctl::write(&format!("net/ipv4/conf/{}/promote_secondaries", inner_name(addresses)), "1")?;
    // First the new routes: the kernel deletes those whose source address is gone.
    configure_container(addresses, egress_source)?;
    let is_gone = |entry: &&Address| addresses.iter().all(|other| other.address != entry.address);
    let gone: Vec<&Address> = former.iter().filter(is_gone).collect();
    let subnets = gone.iter().flat_map(|entry| {
        let four = (IpAddr::from(entry.subnet.address), entry.subnet.prefix_bits);
        let six = entry.subnet6.map(|subnet| (IpAddr::from(subnet.first()), subnet.prefix_bits));
        std::iter::once(four).chain(six)
    });
    let routes = subnets.map(|(destination, bits)| {
        let route = Route { destination, bits, gateway: None, source: None };
        route_message(rtm::DELETE_ROUTE, 0, eth0, &route, format!("delete the route to {destination}/{bits}"))
    });
    socket.all(&routes.collect::<Vec<_>>(), &[Errno::ESRCH])?;
    // Each twice: a container that an older version has started may have it as a /32 too.
    let gone = gone.iter().flat_map(|entry| entry.both()).flat_map(|own| [own, own]);
    socket.all(&gone.map(|own| delete_address(eth0, own)).collect::<Vec<_>>(), &[Errno::EADDRNOTAVAIL])
}

/// An address, and the first address and prefix length of its subnet.
type Placed = (IpAddr, IpAddr, u8);

/// The addresses of one family and their routes. Traffic to each network uses the address on it as its
/// source; all other traffic uses that of `source`.
fn container_routes(
    eth0: u32,
    gateway: IpAddr,
    addresses: &[Address],
    source: Option<&Address>,
    placed: impl Fn(&Address) -> Option<Placed>,
) -> Vec<Message> {
    let all: Vec<Placed> = addresses.iter().filter_map(&placed).collect();
    let own_address = |(own, _, bits): &Placed| match own {
        IpAddr::V4(_) => address_in_subnet(eth0, *own, *bits),
        IpAddr::V6(_) => address(eth0, *own),
    };
    let mut messages: Vec<_> = all.iter().map(own_address).collect();
    messages.push(route(eth0, &host_route(gateway)));
    messages.push(neighbour(eth0, gateway, GATEWAY_MAC));
    let gateway = Some(gateway);
    messages.extend(all.iter().map(|(own, destination, bits)| {
        route(eth0, &Route { destination: *destination, bits: *bits, gateway, source: Some(*own) })
    }));
    let any = all.first().map(|(own, ..)| *own);
    let source = source.and_then(|entry| Some(placed(entry)?.0)).or(any);
    let family = gateway.map_or(Family::V4, Family::of);
    messages.push(route(eth0, &Route { destination: family.unspecified(), bits: 0, gateway, source }));
    messages
}

/// Gives a container an address with the prefix of its network, where programs look for the local subnet: Postfix for whom
/// it trusts, a VPN's firewall for what stays outside the tunnel.
///
/// The kernel adds a route without a gateway for it. Nothing on the link answers ARP, so that route gets a worse metric than
/// ours through the gateway, and carries no packet.
fn address_in_subnet(index: u32, address: IpAddr, prefix_bits: u8) -> Message {
    let mut message = scoped_address(index, address, prefix_bits, 0);
    // IFA_RT_PRIORITY.
    message.ne32(9, ON_LINK_METRIC);
    message
}
