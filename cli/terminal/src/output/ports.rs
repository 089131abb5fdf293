//! Formats ports for tables.

use std::collections::BTreeMap;

use skep_rest::{PortConfig, PortSummary};

/// Formats a service's published ports as `*:8080->80/tcp`. Consecutive ports are joined to a range. Ports in
/// host mode are left out.
pub fn service_ports(ports: &[PortConfig]) -> String {
    let ingress = ports.iter().filter(|port| port.publish_mode != "host");
    joined(ingress)
}

/// Formats the ports that a task publishes on its node, in the same form.
pub fn task_ports(ports: &[PortConfig]) -> String {
    joined(ports.iter())
}

/// Formats an address that is followed by a port: IPv6 addresses get brackets, and an empty address becomes
/// `any`.
pub fn shown_address(address: &str, any: &str) -> String {
    match address {
        "" => any.to_owned(),
        address if address.contains(':') => format!("[{address}]"),
        address => address.to_owned(),
    }
}

fn joined<'a>(ports: impl Iterator<Item = &'a PortConfig>) -> String {
    let place = |port: &'a PortConfig| {
        let protocol = if port.protocol.is_empty() { "tcp" } else { port.protocol.as_str() };
        let address = shown_address(&port.host_ip, "*");
        ((address, protocol), port.published_port, port.target_port)
    };
    let mut sorted: Vec<_> = ports.map(place).collect();
    sorted.sort_unstable_by(|(one, published, target), (other, of_other, behind)| {
        (published, target, one).cmp(&(of_other, behind, other))
    });
    let mut ranges: Vec<((String, &str), u16, u16, u16)> = Vec::new();
    for (kind, published, target) in sorted {
        match ranges.last_mut() {
            Some((same, first, inner, length))
                if *same == kind
                    && u32::from(*first) + u32::from(*length) == u32::from(published)
                    && u32::from(*inner) + u32::from(*length) == u32::from(target) =>
            {
                *length += 1;
            }
            _ => ranges.push((kind, published, target, 1)),
        }
    }
    let shown = ranges.iter().map(|((address, protocol), published, target, length)| {
        let (published, target, length) = (*published, *target, *length);
        format!("{address}:{}->{}/{protocol}", span(published, length), span(target, length))
    });
    shown.collect::<Vec<_>>().join(", ")
}

fn span(first: u16, length: u16) -> String {
    if length == 1 { first.to_string() } else { format!("{first}-{}", first.saturating_add(length - 1)) }
}

/// Formats a container's ports: `0.0.0.0:8080->80/tcp`, or `80/tcp` if the port is not published. As in Docker,
/// consecutive ports are joined to a range if they have the same numbers on the host, or are not published.
pub fn container_ports(ports: &[PortSummary]) -> String {
    let mut sorted: Vec<&PortSummary> = ports.iter().collect();
    sorted.sort_by_key(|port| port.private_port);
    let mut ranges: Vec<(&PortSummary, u16)> = Vec::new();
    // The ranges that can grow, by the port that would continue them.
    let mut open: BTreeMap<_, usize> = BTreeMap::new();
    for port in sorted {
        if port.public_port.is_some_and(|public| public != port.private_port) {
            ranges.push((port, 1));
            continue;
        }
        let key =
            |ahead| (&port.ip, &port.kind, port.public_port.is_some(), u32::from(port.private_port) + ahead);
        let index = open.remove(&key(0)).unwrap_or(ranges.len());
        match ranges.get_mut(index) {
            Some((_, length)) => *length = length.saturating_add(1),
            None => ranges.push((port, 1)),
        }
        open.insert(key(1), index);
    }
    let shown = ranges.into_iter().map(|(port, length)| {
        let inner = format!("{}/{}", span(port.private_port, length), port.kind);
        match port.public_port {
            Some(public) => format!("{}:{}->{inner}", shown_address(&port.ip, ""), span(public, length)),
            None => inner,
        }
    });
    shown.collect::<Vec<_>>().join(", ")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn port(published_port: u16, target_port: u16, protocol: &str) -> PortConfig {
        PortConfig { published_port, target_port, protocol: protocol.into(), ..PortConfig::default() }
    }

    #[test]
    fn neighbours_are_joined() {
        assert_eq!(service_ports(&[port(8080, 80, "tcp")]), "*:8080->80/tcp");
        assert_eq!(
            service_ports(&[port(8001, 81, "tcp"), port(8000, 80, "tcp"), port(53, 53, "udp")]),
            "*:53->53/udp, *:8000-8001->80-81/tcp"
        );
        let mut host = PortConfig { publish_mode: "host".into(), ..port(80, 80, "tcp") };
        assert_eq!(
            (service_ports(&[host.clone()]), task_ports(&[host.clone()]).as_str()),
            (String::new(), "*:80->80/tcp")
        );
        host.host_ip = "127.0.0.1".into();
        assert_eq!(task_ports(&[host]), "127.0.0.1:80->80/tcp");
        assert_eq!(service_ports(&[port(1, 1, "tcp"), port(2, 9, "tcp")]), "*:1->1/tcp, *:2->9/tcp");
        assert_eq!(
            service_ports(&[port(65535, 65535, ""), port(65534, 65534, "")]),
            "*:65534-65535->65534-65535/tcp"
        );
    }

    #[test]
    fn ranges_of_a_container_are_folded() {
        let port = |ip: &str, public_port, private_port, kind: &str| PortSummary {
            ip: ip.into(),
            public_port,
            private_port,
            kind: kind.into(),
        };
        let both = |number| ["udp", "tcp"].map(|kind| port("0.0.0.0", Some(number), number, kind));
        let mut ports: Vec<PortSummary> = (10_000..=u16::MAX).flat_map(both).collect();
        ports.extend([port("::1", Some(8080), 80, "tcp"), port("::1", Some(8081), 81, "tcp")]);
        ports.extend([90, 91, 93].map(|number| port("", None, number, "tcp")));
        assert_eq!(
            container_ports(&ports),
            "[::1]:8080->80/tcp, [::1]:8081->81/tcp, 90-91/tcp, 93/tcp, 0.0.0.0:10000-65535->10000-65535/udp, \
             0.0.0.0:10000-65535->10000-65535/tcp"
        );
    }
}
