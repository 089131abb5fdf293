//! Lists the addresses and routes that the host has apart from ours. The numbers come from linux/rtnetlink.h and
//! linux/if_addr.h.

use std::net::Ipv4Addr;

use skep_model::{HostRanges, Subnet};

use crate::Result;
use crate::host::{ROUTE_PROTOCOL, is_container_link};
use crate::kernel::family::Family;
use crate::kernel::netlink::{Message, NetlinkSocket, first_attribute, rtm, text};

const ADDRESS_LOCAL: u16 = 2;
const ADDRESS_LABEL: u16 = 3;
const ROUTE_TO: u16 = 1;
const ROUTE_GATEWAY: u16 = 5;
/// `RTN_UNICAST`. Other routes lead to the host itself or nowhere.
const UNICAST: u8 = 1;
/// With this many routes in memory they are summarized. A router may have a million.
const HELD_MAX: usize = 8192;

/// The IPv4 addresses and the routes of all tables, in the calling thread's network namespace.
///
/// # Errors
/// When the kernel refuses.
pub fn host_ranges() -> Result<HostRanges> {
    let mut socket = NetlinkSocket::route()?;
    let mut header = [0; 12];
    header[0] = Family::V4.number();
    let addresses =
        socket.dump(Message::new(rtm::GET_ADDRESS, 0, &header[..8], "list the host's addresses"))?;
    let mut routes = Vec::new();
    socket.dump_each(Message::new(rtm::GET_ROUTE, 0, &header, "list the host's routes"), |body| {
        routes.extend(route(&body).into_iter().flatten().flatten());
        if routes.len() >= HELD_MAX {
            routes = HostRanges::new([], std::mem::take(&mut routes)).routes;
        }
    })?;
    Ok(HostRanges::new(addresses.iter().filter_map(|body| address(body)), routes))
}

/// Whether the host has this address, in the calling thread's network namespace.
pub(crate) fn is_own(address: Ipv4Addr) -> bool {
    // With `ip_nonlocal_bind` any address can be bound, but there is a route only from the host's own. Connecting a
    // UDP socket sends nothing.
    std::net::UdpSocket::bind((address, 0)).and_then(|socket| socket.connect((address, 9))).is_ok()
}

/// Parses `struct ifaddrmsg` with its attributes.
fn address(body: &[u8]) -> Option<Ipv4Addr> {
    let attributes = body.get(8..)?;
    let is_ours =
        first_attribute(attributes, ADDRESS_LABEL).is_some_and(|label| is_container_link(&text(label)));
    ipv4(attributes, ADDRESS_LOCAL).filter(|_| !is_ours)
}

/// Parses `struct rtmsg` with its attributes: the destination and the router. The default route has only a router.
fn route(body: &[u8]) -> Option<[Option<Subnet>; 2]> {
    let (&[_, prefix_bits, _, _, _, protocol, _, kind, ..], attributes) = body.split_first_chunk::<12>()?;
    let destination = ipv4(attributes, ROUTE_TO).map(|address| Subnet { address, prefix_bits });
    let router = ipv4(attributes, ROUTE_GATEWAY).map(Subnet::single);
    (kind == UNICAST && protocol != ROUTE_PROTOCOL).then_some([destination, router])
}

fn ipv4(attributes: &[u8], wanted: u16) -> Option<Ipv4Addr> {
    <[u8; 4]>::try_from(first_attribute(attributes, wanted)?).ok().map(Ipv4Addr::from)
}

#[cfg(test)]
mod tests {
    use std::process::Command;

    use super::*;
    use crate::tests::lab::{Cell, HOST, in_lab, on};

    #[test]
    fn the_hosts_ranges_are_listed_and_ours_are_not() {
        in_lab(|lab| async move {
            let before = host_ranges().unwrap();
            let network = lab.open().await;
            let _web = Cell::attached(&network, "web", vec![on(1, 5)]).await;
            assert_eq!(host_ranges().unwrap(), before);
            for words in [
                "address add 10.70.0.4/32 dev lo",
                "route add 10.71.0.0/16 dev lo table 52",
                "route add 128.0.0.0/1 dev lo",
                "route add unreachable 10.0.0.0/8",
            ] {
                assert!(Command::new("ip").args(words.split(' ')).status().unwrap().success(), "{words}");
            }
            let after = host_ranges().unwrap();
            let new = after.all().filter(|range| before.all().all(|old| old != *range));
            assert_eq!(
                new.map(|range| range.to_string()).collect::<Vec<_>>(),
                ["10.71.0.0/16", "10.70.0.4/32"]
            );
            std::fs::write("/proc/sys/net/ipv4/ip_nonlocal_bind", "1").unwrap();
            assert!(is_own(HOST) && !is_own(Ipv4Addr::new(10, 70, 0, 5)));
        });
    }
}
