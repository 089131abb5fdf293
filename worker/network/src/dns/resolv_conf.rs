//! Reads the host's DNS servers.

use std::fs;
use std::net::{IpAddr, Ipv4Addr, SocketAddr, SocketAddrV6};

use nix::net::if_::if_nametoindex;

use super::{RESOLVER, Upstreams};

/// The DNS servers for names that are not ours.
#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
pub enum DnsServers {
    /// Those of `/etc/resolv.conf`. It is read for each query, because DHCP clients and VPNs change it at any time.
    OfHost,
    Fixed(Vec<SocketAddr>),
}

impl DnsServers {
    /// The servers to ask now. If the host names none, that is the host itself, as resolv.conf(5) says.
    pub(crate) fn current(&self) -> Upstreams {
        Upstreams(self.named().unwrap_or_else(|| vec![(Ipv4Addr::LOCALHOST, 53).into()]))
    }

    /// None if the host's file names no server.
    pub(crate) fn named(&self) -> Option<Vec<SocketAddr>> {
        match self {
            Self::Fixed(servers) => Some(servers.clone()),
            Self::OfHost => {
                let servers = servers_in(&String::from_utf8_lossy(&fs::read("/etc/resolv.conf").ok()?));
                (!servers.is_empty()).then_some(servers)
            }
        }
    }
}

/// The servers in a resolv.conf, without our own address.
fn servers_in(text: &str) -> Vec<SocketAddr> {
    let servers = text.lines().filter_map(|line| {
        let mut words = line.split_ascii_whitespace();
        server(words.next().filter(|word| *word == "nameserver").and(words.next())?)
    });
    servers.filter(|server| server.ip() != IpAddr::V4(RESOLVER)).collect()
}

/// A link-local address comes with its interface: `fe80::1%eth0`.
fn server(text: &str) -> Option<SocketAddr> {
    let Some((address, link)) = text.split_once('%') else {
        return Some(SocketAddr::new(text.parse().ok()?, 53));
    };
    let index = link.parse().or_else(|_| if_nametoindex(link)).ok()?;
    Some(SocketAddrV6::new(address.parse().ok()?, 53, 0, index).into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn servers_are_read_and_our_own_skipped() {
        let text =
            "# a comment\nsearch example.com\nnameserver 127.0.0.11\nnameserver 10.0.0.2\nnameserver ::1\n";
        let servers: Vec<_> = servers_in(text).iter().map(ToString::to_string).collect();
        assert_eq!(servers, ["10.0.0.2:53", "[::1]:53"]);
        assert_eq!(servers_in("nameserver fe80::1%lo")[0].to_string(), "[fe80::1%1]:53");
    }
}
