//! Asks the kernel which ports have a listener in a network namespace (`NETLINK_SOCK_DIAG`,
//! sock_diag(7)).

use std::collections::BTreeSet;
use std::net::{IpAddr, SocketAddr};
use std::os::fd::AsFd;

use crate::dns::RESOLVER;
use crate::kernel::netlink::{Message, NetlinkSocket, first_attribute};
use crate::{Result, in_namespace};

/// `SOCK_DIAG_BY_FAMILY` of linux/sock_diag.h.
const BY_FAMILY: u16 = 20;
/// `AF_INET`, `AF_INET6`.
const FAMILIES: [u8; 2] = [2, 10];
/// `IPPROTO_TCP`.
const TCP: u8 = 6;
/// `IPPROTO_UDP`.
const UDP: u8 = 17;
/// The bit of `TCP_CLOSE`, which is also the state of a UDP socket without a peer.
const UNCONNECTED: u32 = 1 << 7;
/// The bit of `TCP_LISTEN`, state 10 of include/net/tcp_states.h.
const LISTENING: u32 = 1 << 10;
/// Size of `struct inet_diag_req_v2`. Ports, addresses and interface stay zero, which means any.
const REQUEST_BYTES: usize = 56;
/// Position of the local port in `struct inet_diag_msg`, in network byte order.
const SOURCE_PORT: std::ops::Range<usize> = 4..6;
/// Position of the local address there. One of IPv4 takes the first four bytes.
const SOURCE_ADDRESS: std::ops::Range<usize> = 8..24;
/// Size of that structure. Attributes follow it.
const ANSWER_BYTES: usize = 72;
/// `INET_DIAG_SKV6ONLY` of linux/inet_diag.h.
const IPV6_ONLY: u16 = 11;

/// A server's socket.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Listener {
    pub address: SocketAddr,
    /// A server on `[::]` accepts IPv4 too, unless it has set `IPV6_V6ONLY`.
    pub accepts_ipv4: bool,
}

/// Lists the listening ports of one namespace. Each query takes some 10 µs.
#[derive(Debug)]
pub struct Listeners {
    socket: NetlinkSocket,
}

impl Listeners {
    /// Opens a socket in the namespace.
    ///
    /// # Errors
    /// When the namespace cannot be entered, or the kernel does not support such sockets.
    pub async fn open(namespace: impl AsFd + Send + 'static) -> Result<Self> {
        Ok(Self { socket: in_namespace(namespace, NetlinkSocket::diagnosis).await?? })
    }

    /// The TCP servers, without Skep's own DNS server.
    ///
    /// # Errors
    /// When the kernel does not support the query (it was built without `CONFIG_INET_DIAG`).
    pub fn tcp(&mut self) -> Result<BTreeSet<Listener>> {
        self.list(TCP, LISTENING)
    }

    /// The same for UDP.
    ///
    /// # Errors
    /// When the kernel was built without `CONFIG_INET_UDP_DIAG`.
    pub fn udp(&mut self) -> Result<BTreeSet<Listener>> {
        self.list(UDP, UNCONNECTED)
    }

    fn list(&mut self, protocol: u8, states: u32) -> Result<BTreeSet<Listener>> {
        let mut all = BTreeSet::new();
        for family in FAMILIES {
            let mut request = [0; REQUEST_BYTES];
            (request[0], request[1]) = (family, protocol);
            request[4..8].copy_from_slice(&states.to_ne_bytes());
            let message = Message::new(BY_FAMILY, 0, &request, "list the listening sockets");
            all.extend(self.socket.dump(message)?.iter().filter_map(|body| read(family, body)));
        }
        all.retain(|listener| listener.address.ip() != RESOLVER);
        Ok(all)
    }
}

fn read(family: u8, body: &[u8]) -> Option<Listener> {
    let port = u16::from_be_bytes(body.get(SOURCE_PORT)?.try_into().ok()?);
    let address = match <[u8; 16]>::try_from(body.get(SOURCE_ADDRESS)?).ok()? {
        [a, b, c, d, ..] if family == FAMILIES[0] => IpAddr::from([a, b, c, d]),
        bytes => IpAddr::from(bytes).to_canonical(),
    };
    let is_ipv6_only = matches!(first_attribute(body.get(ANSWER_BYTES..)?, IPV6_ONLY), Some([1]));
    let accepts_ipv4 = address.is_ipv4() || (address.is_unspecified() && !is_ipv6_only);
    Some(Listener { address: SocketAddr::new(address, port), accepts_ipv4 })
}

#[cfg(test)]
mod tests {
    use std::net::{Ipv4Addr, TcpListener, UdpSocket};

    use super::*;
    use crate::tests::lab::{fresh_namespace, inside};

    #[tokio::test]
    async fn servers_of_the_namespace_are_seen_and_no_others() {
        let elsewhere = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
        let namespace = fresh_namespace();
        let mut listeners = Listeners::open(namespace.try_clone().unwrap()).await.unwrap();
        assert_eq!(listeners.tcp().unwrap(), BTreeSet::new(), "{elsewhere:?} is in another namespace");
        let servers = inside(&namespace, || {
            let usual = ["0.0.0.0:80", "[::]:81"].map(|address| TcpListener::bind(address).unwrap());
            std::fs::write("/proc/sys/net/ipv6/bindv6only", "1").unwrap();
            (usual, TcpListener::bind("[::]:82").unwrap(), UdpSocket::bind("0.0.0.0:53").unwrap())
        });
        let at = |address: &str, accepts_ipv4| Listener { address: address.parse().unwrap(), accepts_ipv4 };
        assert_eq!(
            listeners.tcp().unwrap(),
            [at("0.0.0.0:80", true), at("[::]:81", true), at("[::]:82", false)].into()
        );
        assert_eq!(listeners.udp().unwrap(), [at("0.0.0.0:53", true)].into());
        drop(servers);
        assert_eq!(listeners.tcp().unwrap(), BTreeSet::new());
    }
}
