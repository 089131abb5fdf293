//! IP addresses in text, and which of them this host can reach.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, SocketAddrV6, UdpSocket};

/// Reads an IP address, which for IPv6 may have a zone: `fe80::1%eth0` or `fe80::1%2`.
pub(crate) fn parse(text: &str, port: u16) -> Option<SocketAddr> {
    let Some((address, zone)) = text.split_once('%') else {
        return Some(SocketAddr::new(text.parse().ok()?, port));
    };
    let by_name = || {
        let socket = UdpSocket::bind((Ipv6Addr::UNSPECIFIED, 0)).ok()?;
        rustix::net::netdevice::name_to_index(&socket, zone).ok()
    };
    Some(SocketAddrV6::new(address.parse().ok()?, port, 0, zone.parse().ok().or_else(by_name)?).into())
}

/// A UDP socket that is connected to `peer`. This sends nothing, and fails if there is no route.
pub(crate) fn socket_to(peer: SocketAddr) -> std::io::Result<UdpSocket> {
    let any: IpAddr =
        if peer.is_ipv4() { Ipv4Addr::UNSPECIFIED.into() } else { Ipv6Addr::UNSPECIFIED.into() };
    let socket = UdpSocket::bind((any, 0))?;
    socket.connect(peer)?;
    Ok(socket)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn zones_are_numbers_or_names_of_links() {
        let shown = |text| parse(text, 53).map(|address| address.to_string());
        assert_eq!(shown("192.0.2.1").unwrap(), "192.0.2.1:53");
        assert_eq!(shown("fe80::1%7").unwrap(), "[fe80::1%7]:53");
        assert_eq!(shown("fe80::1%lo").unwrap(), "[fe80::1%1]:53");
        for wrong in ["", "host", "192.0.2.1%1", "fe80::1%no-such-link"] {
            assert_eq!(shown(wrong), None, "{wrong}");
        }
    }
}
