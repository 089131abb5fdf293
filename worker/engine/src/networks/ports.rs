//! Ports of this host: which ones are in use, and free ones for containers.

use std::net::{IpAddr, Ipv4Addr};

use nix::errno::Errno;
use skep_model::Protocol;
use skep_network::PortInUse;

use super::HostPort;

/// All addresses of this host.
const ANY: IpAddr = IpAddr::V4(Ipv4Addr::UNSPECIFIED);

/// Why this port of the host cannot be published: names the process that uses it, and what to do. None if it
/// is free.
pub fn port_in_use(protocol: Protocol, port: u16) -> Option<String> {
    let taken = skep_network::reserve(protocol, Ipv4Addr::UNSPECIFIED, port).err()?;
    // This node holds the port of a service that was removed a moment ago, until it has the changes. No process is found
    // then.
    let is_held_here = taken.source == Errno::EADDRINUSE && taken.holder.is_none();
    (!is_held_here).then(|| taken.to_string())
}

/// Ports of this host. Where none is given, or a range, a free one is chosen that is not `is_taken`.
pub(crate) fn chosen(
    wanted: &[HostPort],
    is_taken: impl Fn(&HostPort) -> bool,
) -> Result<Vec<HostPort>, PortInUse> {
    // Held until all are chosen, so that no port is chosen twice.
    let mut held = Vec::new();
    let mut ports = Vec::new();
    for port in wanted {
        let Ok(protocol) = port.protocol.parse() else { continue };
        let at = |published| HostPort { published, last: None, ..port.clone() };
        let reserve = |published| skep_network::reserve(protocol, port.address.unwrap_or(ANY), published);
        let hold = match (port.published, port.last) {
            (0, _) => reserve(0)?,
            (_, None) => {
                ports.push(port.clone());
                continue;
            }
            (first, Some(last)) => {
                let mut free = (first..last).filter(|number| !is_taken(&at(*number)));
                // If none is free, the error is that of the last one.
                free.find_map(|number| reserve(number).ok()).map_or_else(|| reserve(last), Ok)?
            }
        };
        ports.push(at(hold.port()));
        held.push(hold);
    }
    Ok(ports)
}

#[cfg(test)]
mod tests {
    use std::net::TcpListener;

    use super::*;

    #[test]
    fn a_port_that_this_node_releases_is_free() {
        let held = skep_network::reserve(Protocol::Tcp, ANY, 0).unwrap();
        assert_eq!(port_in_use(Protocol::Tcp, held.port()), None);
        let server = TcpListener::bind("0.0.0.0:0").unwrap();
        let refused = port_in_use(Protocol::Tcp, server.local_addr().unwrap().port()).unwrap();
        assert!(refused.contains(&format!("(process {})", std::process::id())), "{refused}");
    }

    #[test]
    fn a_range_gives_its_first_free_port() {
        let server = TcpListener::bind("0.0.0.0:0").unwrap();
        let used = server.local_addr().unwrap().port();
        let range = |last| HostPort {
            protocol: "tcp".into(),
            target: 80,
            published: used,
            address: None,
            last: Some(last),
        };
        let wide = range(used.saturating_add(200));
        let both = chosen(&[wide.clone(), wide], |port| port.published == used + 1).unwrap();
        assert!(used + 1 < both[0].published && both[0].published < both[1].published, "{both:?}");
        assert_eq!(chosen(&[range(used)], |_| false).unwrap_err().port, used);
    }
}
