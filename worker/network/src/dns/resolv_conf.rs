//! Reads the host's DNS servers.

use std::fs;
use std::net::{IpAddr, SocketAddr};

use super::RESOLVER;

/// The DNS servers of `/etc/resolv.conf`, without our own address.
pub fn upstreams_of_host() -> Vec<SocketAddr> {
    let text = fs::read_to_string("/etc/resolv.conf").unwrap_or_default();
    servers_in(&text)
}

fn servers_in(text: &str) -> Vec<SocketAddr> {
    let servers = text.lines().filter_map(|line| {
        let mut words = line.split_ascii_whitespace();
        let server: IpAddr =
            words.next().filter(|word| *word == "nameserver").and(words.next())?.parse().ok()?;
        (server != IpAddr::V4(RESOLVER)).then_some(SocketAddr::new(server, 53))
    });
    servers.collect()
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
    }
}
