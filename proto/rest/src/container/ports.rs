//! The ports of a standalone container.

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::ops::RangeInclusive;

use skep_model::{PortConfig, PortMode, StandaloneSpec, UnknownWord};

use crate::Unsupported;
use crate::{HostConfig, PortBinding};

const BINDINGS: &str = "HostConfig.PortBindings";

impl HostConfig {
    /// Puts the ports into a spec. Those that are published count as exposed.
    pub(crate) fn fill_ports(
        &self,
        spec: &mut StandaloneSpec,
        exposed: Vec<String>,
    ) -> Result<(), Unsupported> {
        let mut all = BTreeSet::new();
        for key in exposed {
            let (ports, protocol) = targets("ExposedPorts", &key)?;
            all.extend(ports.map(|port| format!("{port}/{protocol}")));
        }
        for (key, places) in self.port_bindings.iter().flatten() {
            let (ports, protocol) = targets(BINDINGS, key)?;
            let wrong = |reason: String| Unsupported::value(BINDINGS, format!("'{key}': {reason}"));
            let (target, true) = (*ports.start(), ports.start() == ports.end()) else {
                return Err(wrong("name each port by itself".into()));
            };
            let protocol = protocol.parse().map_err(|error: UnknownWord| wrong(error.to_string()))?;
            all.insert(format!("{target}/{protocol}"));
            for place in places.iter().flatten() {
                let ((published, last), address) = (place.ports()?.into_inner(), place.address()?);
                let port = PortConfig { protocol, target, published, mode: PortMode::Host, address };
                if published != last && published != 0 {
                    spec.port_ranges.push((port, last));
                } else if published == 0 || !spec.ports.contains(&port) {
                    // `0.0.0.0` and `::` both stand for all addresses, and files often name the two.
                    spec.ports.push(port);
                }
            }
        }
        spec.exposed_ports = all.into_iter().collect();
        Ok(())
    }
}

impl PortBinding {
    fn ports(&self) -> Result<RangeInclusive<u16>, Unsupported> {
        match self.host_port.as_str() {
            "" => Ok(0..=0),
            text => {
                range(text).ok_or_else(|| Unsupported::value(BINDINGS, format!("'{text}' is not a port")))
            }
        }
    }

    fn address(&self) -> Result<Option<IpAddr>, Unsupported> {
        let text = &self.host_ip;
        if text.is_empty() {
            return Ok(None);
        }
        let address = text.parse::<IpAddr>();
        let address =
            address.map_err(|_| Unsupported::value(BINDINGS, format!("'{text}' is not an address")))?;
        Ok(Some(address.to_canonical()).filter(|address| !address.is_unspecified()))
    }
}

/// Parses ports of a container: `80`, `80/tcp` or `80-82/udp`.
fn targets(field: &str, key: &str) -> Result<(RangeInclusive<u16>, String), Unsupported> {
    let (ports, protocol) = key.split_once('/').unwrap_or((key, "tcp"));
    let protocol = protocol.to_ascii_lowercase();
    match range(ports) {
        Some(ports) if matches!(protocol.as_str(), "tcp" | "udp" | "sctp") => Ok((ports, protocol)),
        _ => Err(Unsupported::value(field, format!("'{key}': write PORT/tcp or PORT/udp"))),
    }
}

fn range(text: &str) -> Option<RangeInclusive<u16>> {
    let (first, last) = text.split_once('-').unwrap_or((text, text));
    Some(first.parse().ok()?..=last.parse().ok()?).filter(|ports| !ports.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ranges_and_both_words_for_all_addresses_are_read() {
        let sent = r#"{"PortBindings":{"80":[{"HostPort":"9010-9020"}],
            "53/udp":[{"HostIp":"0.0.0.0","HostPort":"53"},{"HostIp":"::","HostPort":"53"}]}}"#;
        let host: HostConfig = crate::read_request(sent.as_bytes()).unwrap();
        let mut spec = StandaloneSpec::default();
        host.fill_ports(&mut spec, vec!["7-8".into(), "9/SCTP".into()]).unwrap();
        assert_eq!(spec.exposed_ports, ["53/udp", "7/tcp", "8/tcp", "80/tcp", "9/sctp"]);
        assert_eq!((spec.ports.len(), spec.ports[0].published, spec.ports[0].address), (1, 53, None));
        let (port, last) = spec.port_ranges[0];
        assert_eq!((port.target, port.published, last), (80, 9010, 9020));
        assert!(host.fill_ports(&mut spec, vec!["http".into()]).is_err());
    }
}
