//! Validation of network specs, mainly of their IPv4 part.

use std::fmt::Display;
use std::net::Ipv4Addr;

use super::network6::validate_ipv6;
use crate::{Invalid, Network, NetworkSpec, Subnet, limits, validate_name};

/// Checks a network's spec.
///
/// # Errors
/// The first invalid field, and what to change.
pub fn validate_network(spec: &NetworkSpec) -> Result<(), Invalid> {
    // Compose projects name networks like domains.
    validate_name("name", &spec.name.replace('.', "-")).or_else(|_| validate_name("name", &spec.name))?;
    validate_settings(spec)
}

/// The same for a network of one node. As in Docker, nearly any text can be its name.
///
/// # Errors
/// The first invalid field, and what to change.
pub fn validate_local_network(spec: &NetworkSpec) -> Result<(), Invalid> {
    let name = &spec.name;
    if name.trim().is_empty() {
        return Err(Invalid::new("name", "a name is required"));
    }
    if name.len() > limits::LOCAL_NAME_BYTES_MAX || name.contains(char::is_control) {
        let most = limits::LOCAL_NAME_BYTES_MAX;
        return Err(Invalid::new(
            "name",
            format!("a name has at most {most} bytes, and no control characters"),
        ));
    }
    validate_settings(spec)
}

fn validate_settings(spec: &NetworkSpec) -> Result<(), Invalid> {
    if spec.attachable && spec.ingress {
        return Err(Invalid::new("attachable", "the ingress network cannot be attachable"));
    }
    validate_ipv6(spec)?;
    let Some(subnet) = spec.subnet else {
        return match (spec.ip_range, spec.gateway) {
            (None, None) => Ok(()),
            _ => Err(Invalid::new("subnet", "every ip-range or gateway must have a corresponding subnet")),
        };
    };
    validate_subnet(subnet)?;
    if let Some(range) = spec.ip_range {
        validate_range(subnet, range)?;
    }
    if let Some(gateway) = spec.gateway {
        validate_gateway(subnet, gateway)?;
    }
    Ok(())
}

/// Checks that the subnets requested for a network do not overlap those of other networks.
///
/// # Errors
/// An error with the name of the first network that overlaps.
pub fn validate_no_overlap<'a>(
    spec: &NetworkSpec,
    others: impl IntoIterator<Item = &'a Network>,
) -> Result<(), Invalid> {
    for other in others {
        if let Some(subnet) = spec.subnet
            && let Some(taken) = other.subnet.or(other.spec.subnet)
            && subnet.overlaps(taken)
        {
            return Err(overlap_error(&subnet, &taken, &other.spec.name));
        }
        if let Some(subnet) = spec.subnet6
            && let Some(taken) = other.subnet6.or(other.spec.subnet6)
            && subnet.overlaps(taken)
        {
            return Err(overlap_error(&subnet, &taken, &other.spec.name));
        }
    }
    Ok(())
}

fn overlap_error(subnet: &dyn Display, taken: &dyn Display, other: &str) -> Invalid {
    let reason = format!(
        "Pool overlaps with other one on this address space: {subnet} shares addresses with {taken} of network {other}; \
         choose another subnet, or leave it out to get a free one"
    );
    Invalid::new("subnet", reason)
}

fn validate_subnet(subnet: Subnet) -> Result<(), Invalid> {
    let min = limits::SUBNET_PREFIX_BITS_MIN;
    let max = limits::SUBNET_PREFIX_BITS_MAX;
    if !(min..=max).contains(&subnet.prefix_bits) {
        return Err(Invalid::new(
            "subnet",
            format!("/{} is not between /{min} and /{max}", subnet.prefix_bits),
        ));
    }
    check_not_reserved("subnet", subnet)?;
    check_no_host_bits("subnet", subnet)
}

/// Refuses ranges whose addresses containers cannot have.
pub(super) fn check_not_reserved(field: &'static str, subnet: Subnet) -> Result<(), Invalid> {
    let range = |first, second, prefix_bits| Subnet { address: [first, second, 0, 0].into(), prefix_bits };
    let reserved = [
        (limits::LOCAL_SUBNET, "every node uses for its standalone containers"),
        (range(127, 0, 8), "is for loopback addresses"),
        (range(224, 0, 4), "is for multicast addresses"),
    ];
    match reserved.into_iter().find(|(range, _)| subnet.overlaps(*range)) {
        Some((range, why)) => {
            Err(Invalid::new(field, format!("{subnet} overlaps {range}, which {why}; choose another")))
        }
        None => Ok(()),
    }
}

fn validate_range(subnet: Subnet, range: Subnet) -> Result<(), Invalid> {
    check_no_host_bits("ip-range", range)?;
    if range.prefix_bits > 32 || range.prefix_bits < subnet.prefix_bits || !subnet.contains(range.address) {
        return Err(Invalid::new(
            "ip-range",
            format!("no matching subnet for range {range}: it is not within {subnet}"),
        ));
    }
    Ok(())
}

fn validate_gateway(subnet: Subnet, gateway: Ipv4Addr) -> Result<(), Invalid> {
    let part = gateway.to_bits() & !subnet.mask();
    match subnet.host(part) {
        Some(address) if address == gateway => Ok(()),
        Some(_) => Err(Invalid::new(
            "gateway",
            format!("no matching subnet for gateway {gateway}: it is not within {subnet}"),
        )),
        None => Err(Invalid::new(
            "gateway",
            format!("{gateway} is the first or last address of {subnet}, which no host can use"),
        )),
    }
}

fn check_no_host_bits(path: &str, subnet: Subnet) -> Result<(), Invalid> {
    if !subnet.host_bits_set() {
        return Ok(());
    }
    let clear = Subnet { address: (subnet.address.to_bits() & subnet.mask()).into(), ..subnet };
    Err(Invalid::new(path, format!("{subnet} has host bits set: write {clear}")))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Meta, NetworkId};

    fn spec(subnet: &str, range: &str, gateway: &str) -> NetworkSpec {
        NetworkSpec {
            name: "app".into(),
            subnet: subnet.parse().ok(),
            ip_range: range.parse().ok(),
            gateway: gateway.parse().ok(),
            ..NetworkSpec::default()
        }
    }

    fn reason(subnet: &str, range: &str, gateway: &str) -> String {
        validate_network(&spec(subnet, range, gateway))
            .map_or_else(|error| error.to_string(), |()| String::new())
    }

    #[test]
    fn what_fits_is_taken() {
        for (subnet, range, gateway) in [
            ("", "", ""),
            ("10.5.0.0/29", "", ""),
            ("10.0.0.0/8", "", "10.255.255.254"),
            ("10.5.0.0/16", "10.5.9.0/24", "10.5.0.1"),
            ("10.5.0.0/24", "10.5.0.0/24", "10.5.0.254"),
            ("10.5.0.0/24", "10.5.0.7/32", ""),
        ] {
            assert_eq!(reason(subnet, range, gateway), "", "{subnet} {range} {gateway}");
        }
    }

    #[test]
    fn what_does_not_fit_is_refused_with_its_reason() {
        for (subnet, range, gateway, wanted) in [
            ("10.0.0.0/7", "", "", "subnet: /7 is not between /8 and /29"),
            ("10.5.0.0/30", "", "", "subnet: /30 is not between /8 and /29"),
            ("10.5.0.3/24", "", "", "subnet: 10.5.0.3/24 has host bits set: write 10.5.0.0/24"),
            ("", "10.5.0.0/24", "", "subnet: every ip-range or gateway must have a corresponding subnet"),
            ("", "", "10.5.0.1", "subnet: every ip-range or gateway must have a corresponding subnet"),
            ("10.5.0.0/24", "10.6.0.0/25", "", "ip-range: no matching subnet for range 10.6.0.0/25"),
            ("10.5.0.0/24", "10.5.0.0/16", "", "ip-range: no matching subnet for range 10.5.0.0/16"),
            ("10.5.0.0/24", "10.5.0.9/28", "", "ip-range: 10.5.0.9/28 has host bits set: write 10.5.0.0/28"),
            ("10.5.0.0/24", "", "10.6.0.1", "gateway: no matching subnet for gateway 10.6.0.1"),
            ("10.5.0.0/24", "", "10.5.0.0", "gateway: 10.5.0.0 is the first or last address"),
            ("10.5.0.0/24", "", "10.5.0.255", "gateway: 10.5.0.255 is the first or last address"),
        ] {
            let reported = reason(subnet, range, gateway);
            assert!(reported.starts_with(wanted), "{subnet} {range} {gateway}: {reported}");
        }
        let ingress = NetworkSpec { attachable: true, ingress: true, ..spec("", "", "") };
        assert_eq!(validate_network(&ingress).map_err(|error| error.path), Err("attachable".into()));
    }

    #[test]
    fn an_overlap_names_the_other_network() {
        let network = |name: &str, subnet: Option<&str>, asked: &str| Network {
            id: NetworkId::new(1),
            meta: Meta::default(),
            spec: NetworkSpec { name: name.into(), ..spec(asked, "", "") },
            subnet: subnet.and_then(|text| text.parse().ok()),
            subnet6: None,
            address_cursor: 0,
            removing: false,
        };
        let others = [network("one", Some("10.1.0.0/16"), ""), network("new", None, "10.2.0.0/24")];
        let reported =
            |subnet: &str| validate_no_overlap(&spec(subnet, "", ""), &others).map_err(|error| error.reason);
        assert_eq!(reported("10.3.0.0/24"), Ok(()));
        assert_eq!(reported(""), Ok(()));
        assert!(reported("10.1.7.0/24").unwrap_err().contains("10.1.0.0/16 of network one"));
        assert!(reported("10.0.0.0/8").unwrap_err().contains("network one"));
        assert!(reported("10.2.0.0/25").unwrap_err().contains("10.2.0.0/24 of network new"));
    }
}
