//! Validation of the IPv6 part of network specs.

use crate::{ClusterId, Invalid, NetworkSpec, Subnet6, limits};

/// The accepted address ranges: unique local and global unicast. The kernel treats other ranges specially.
const UNICAST: [(u128, u8); 2] = [(0xfc << 120, 7), (0x20 << 120, 3)];

/// Checks the IPv6 part of a network's spec, as far as this is possible without knowing the swarm.
///
/// # Errors
/// The first invalid field, and what to change.
pub(super) fn validate_ipv6(spec: &NetworkSpec) -> Result<(), Invalid> {
    let Some(subnet) = spec.subnet6 else { return Ok(()) };
    let refused = |reason: String| Err(Invalid::new("subnet", reason));
    if !spec.ipv6 {
        return refused(format!("{subnet} is an IPv6 subnet: also enable IPv6 for the network (--ipv6)"));
    }
    if subnet.host_bits_set() {
        let clear = Subnet6 { address: subnet.first(), ..subnet };
        return refused(format!("{subnet} has host bits set: write {clear}"));
    }
    let within = |(first, bits): (u128, u8)| Subnet6 { address: first.into(), prefix_bits: bits };
    if !UNICAST.iter().any(|part| within(*part).contains(subnet.address)) {
        return refused(format!(
            "{subnet} is not for hosts (multicast, link-local, or reserved): use a part of fd00::/8 or of 2000::/3"
        ));
    }
    let min = limits::SUBNET6_PREFIX_BITS_MIN;
    if subnet.prefix_bits < min {
        return refused(format!("/{} is shorter than /{min}: choose a smaller subnet", subnet.prefix_bits));
    }
    if let Some(ipv4) = spec.subnet {
        check_room(subnet, ipv4.prefix_bits)?;
    }
    Ok(())
}

/// Checks a requested IPv6 subnet against the swarm. It must not overlap the swarm's own prefix, from which
/// the subnets of other networks are taken. It must also have room for the network's IPv4 subnet, whose
/// prefix length is `subnet_prefix_bits` if the network requests none.
///
/// # Errors
/// An error with the reason and what to change.
pub fn validate_ipv6_in_swarm(
    spec: &NetworkSpec,
    cluster: ClusterId,
    subnet_prefix_bits: u8,
) -> Result<(), Invalid> {
    let Some(subnet) = spec.subnet6 else { return Ok(()) };
    let swarm = Subnet6::of_swarm(cluster);
    if swarm.overlaps(subnet) {
        let reason = format!(
            "{subnet} overlaps the swarm's own prefix {swarm}: choose another subnet, or leave it out to get a free one"
        );
        return Err(Invalid::new("subnet", reason));
    }
    check_room(subnet, spec.subnet.map_or(subnet_prefix_bits, |ipv4| ipv4.prefix_bits))
}

/// Checks that the IPv6 subnet has an address for every address of the IPv4 subnet.
fn check_room(subnet: Subnet6, ipv4_prefix_bits: u8) -> Result<(), Invalid> {
    let max = Subnet6::prefix_bits_max(ipv4_prefix_bits);
    if subnet.prefix_bits <= max {
        return Ok(());
    }
    let reason = format!(
        "{subnet} is too small: it needs an address for each one in the network's IPv4 subnet, a /{ipv4_prefix_bits}; \
         choose at least a /{max}"
    );
    Err(Invalid::new("subnet", reason))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Meta, Network, NetworkId, validate_network, validate_no_overlap};

    fn spec(subnet6: &str) -> NetworkSpec {
        NetworkSpec {
            name: "app".into(),
            ipv6: true,
            subnet6: subnet6.parse().ok(),
            ..NetworkSpec::default()
        }
    }

    #[test]
    fn what_is_for_hosts_and_large_enough_is_taken() {
        for subnet in ["", "fd00:1::/64", "2001:db8:1::/48", "fd00:1::/120"] {
            assert_eq!(validate_network(&spec(subnet)), Ok(()), "{subnet}");
        }
    }

    #[test]
    fn what_does_not_fit_is_refused_with_its_reason() {
        for (subnet, wanted) in [
            ("ff02::/64", "not for hosts"),
            ("fe80::/64", "not for hosts"),
            ("::/64", "not for hosts"),
            ("::ffff:0:0/96", "not for hosts"),
            ("fd00::1/64", "host bits set: write fd00::/64"),
            ("2000::/16", "/16 is shorter than /32"),
        ] {
            let reported = validate_network(&spec(subnet)).unwrap_err().to_string();
            assert!(reported.starts_with("subnet: ") && reported.contains(wanted), "{subnet}: {reported}");
        }
        let off = NetworkSpec { ipv6: false, ..spec("fd00:1::/64") };
        assert!(validate_network(&off).unwrap_err().reason.contains("--ipv6"));
        let small = NetworkSpec { subnet: "10.1.0.0/16".parse().ok(), ..spec("fd00:1::/120") };
        assert!(validate_network(&small).unwrap_err().reason.contains("choose at least a /112"));
    }

    #[test]
    fn what_the_swarm_needs_is_refused() {
        let reported = |subnet: &str, bits| {
            validate_ipv6_in_swarm(&spec(subnet), ClusterId::new(7), bits).map_err(|error| error.reason)
        };
        assert_eq!(reported("", 24), Ok(()));
        assert_eq!(reported("fd00:1::/120", 24), Ok(()));
        assert!(reported("fd00:1::/120", 16).unwrap_err().contains("is too small"));
        assert!(reported("fd00:0:7::/64", 24).unwrap_err().contains("the swarm's own prefix fd00:0:7::/48"));
        assert!(reported("fd00::/40", 24).unwrap_err().contains("own prefix"));
    }

    #[test]
    fn an_overlap_names_the_other_network() {
        let network = |name: &str, given: &str, asked: &str| Network {
            id: NetworkId::new(1),
            meta: Meta::default(),
            spec: NetworkSpec { name: name.into(), ..spec(asked) },
            subnet: None,
            subnet6: given.parse().ok(),
            address_cursor: 0,
            removing: false,
        };
        let others = [network("one", "fd00:1::/64", ""), network("new", "", "fd00:2::/64")];
        let reported =
            |subnet: &str| validate_no_overlap(&spec(subnet), &others).map_err(|error| error.reason);
        assert_eq!(reported("fd00:3::/64"), Ok(()));
        assert!(reported("fd00:1::/120").unwrap_err().contains("fd00:1::/64 of network one"));
        assert!(reported("fd00:1::/32").unwrap_err().contains("network one"));
        assert!(reported("fd00:2::/64").unwrap_err().contains("network new"));
    }
}
