//! Asks the kernel which TCP ports have a listener in a network namespace (`NETLINK_SOCK_DIAG`,
//! sock_diag(7)).

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::os::fd::AsFd;

use crate::netlink::{Message, NetlinkSocket};
use crate::{Result, in_namespace};

/// `SOCK_DIAG_BY_FAMILY` of linux/sock_diag.h.
const BY_FAMILY: u16 = 20;
/// `AF_INET`, `AF_INET6`: a server on `[::]` also accepts IPv4 connections.
const FAMILIES: [u8; 2] = [2, 10];
/// `IPPROTO_TCP`.
const TCP: u8 = 6;
/// The bit of `TCP_LISTEN`, state 10 of include/net/tcp_states.h.
const LISTENING: u32 = 1 << 10;
/// Size of `struct inet_diag_req_v2`. Ports, addresses and interface stay zero, which means any.
const REQUEST_BYTES: usize = 56;
/// Position of the local port in `struct inet_diag_msg`, in network byte order.
const SOURCE_PORT: std::ops::Range<usize> = 4..6;
/// Position of the local address there. One of IPv4 takes the first four bytes.
const SOURCE_ADDRESS: std::ops::Range<usize> = 8..24;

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

    /// The ports with a listener, on any address.
    ///
    /// # Errors
    /// When the kernel does not support the query (it was built without `CONFIG_INET_DIAG`).
    pub fn ports(&mut self) -> Result<BTreeSet<u16>> {
        self.ports_where(|_| true)
    }

    /// The ports with a listener that other hosts can reach.
    ///
    /// # Errors
    /// As for [`Self::ports`].
    pub fn outward_ports(&mut self) -> Result<BTreeSet<u16>> {
        self.ports_where(|address| !address.to_canonical().is_loopback())
    }

    fn ports_where(&mut self, counts: fn(IpAddr) -> bool) -> Result<BTreeSet<u16>> {
        let mut ports = BTreeSet::new();
        for family in FAMILIES {
            let mut request = [0; REQUEST_BYTES];
            (request[0], request[1]) = (family, TCP);
            request[4..8].copy_from_slice(&LISTENING.to_ne_bytes());
            let message = Message::new(BY_FAMILY, 0, &request, "list the listening sockets");
            let found = self.socket.dump(message)?;
            let port = |body: &Vec<u8>| body.get(SOURCE_PORT)?.try_into().ok().map(u16::from_be_bytes);
            let address = |body: &Vec<u8>| match <[u8; 16]>::try_from(body.get(SOURCE_ADDRESS)?).ok()? {
                [a, b, c, d, ..] if family == FAMILIES[0] => Some(IpAddr::from([a, b, c, d])),
                bytes => Some(IpAddr::from(bytes)),
            };
            ports.extend(found.iter().filter(|body| address(body).is_some_and(counts)).filter_map(port));
        }
        Ok(ports)
    }
}

#[cfg(test)]
mod tests {
    use std::net::{Ipv4Addr, Ipv6Addr, TcpListener};

    use super::*;
    use crate::lab::{fresh_namespace, inside};

    #[tokio::test]
    async fn servers_of_the_namespace_are_seen_and_no_others() {
        let elsewhere = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
        let namespace = fresh_namespace();
        let mut listeners = Listeners::open(namespace.try_clone().unwrap()).await.unwrap();
        assert_eq!(listeners.ports().unwrap(), BTreeSet::new(), "{elsewhere:?} is in another namespace");
        let four = inside(&namespace, || TcpListener::bind((Ipv4Addr::UNSPECIFIED, 80)).unwrap());
        let six = inside(&namespace, || TcpListener::bind((Ipv6Addr::UNSPECIFIED, 8080)).unwrap());
        assert_eq!(listeners.ports().unwrap(), BTreeSet::from([80, 8080]));
        let local = inside(&namespace, || TcpListener::bind((Ipv4Addr::LOCALHOST, 81)));
        assert_eq!(listeners.outward_ports().unwrap(), BTreeSet::from([80, 8080]));
        drop((four, six, local));
        assert_eq!(listeners.ports().unwrap(), BTreeSet::new());
    }
}
