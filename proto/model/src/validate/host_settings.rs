//! Validation of a container's settings for its node's CPUs, disks and kernel.

use crate::{ContainerSpec, DiskLimitKind, Invalid, NamespaceMode, Shares, limits};

pub(super) fn validate_host_settings(spec: &ContainerSpec) -> Result<(), Invalid> {
    validate_shares(&spec.host_settings.shares)?;
    validate_node_settings(spec).map_err(|error| error.within("host_settings"))
}

fn validate_shares(shares: &Shares) -> Result<(), Invalid> {
    let is_list = |text: &str| text.chars().all(|c| c.is_ascii_digit() || matches!(c, ',' | '-'));
    for (field, list) in [("shares.cpus", &shares.cpus), ("shares.memory_nodes", &shares.memory_nodes)] {
        if !is_list(list) || list.len() > limits::NAME_BYTES_MAX {
            return Err(Invalid::new(field, format!("'{list}' is not a list like 0-2,4")));
        }
    }
    let within = |value: u64, least: u64, most: u64| value == 0 || (least..=most).contains(&value);
    if !within(shares.cpu_shares, 2, 262_144) {
        return Err(Invalid::new("shares.cpu_shares", "must be between 2 and 262144"));
    }
    if !within(shares.disk_weight.into(), 10, 1000) {
        return Err(Invalid::new("shares.disk_weight", "must be between 10 and 1000"));
    }
    if shares.swappiness.is_some_and(|swappiness| swappiness > 100) {
        return Err(Invalid::new("shares.swappiness", "must be between 0 and 100"));
    }
    Ok(())
}

fn validate_node_settings(spec: &ContainerSpec) -> Result<(), Invalid> {
    let settings = &spec.host_settings;
    if !settings.domain.is_empty() && spec.uts_mode == NamespaceMode::Host {
        return Err(Invalid::new(
            "domain",
            "a container with its node's host name cannot have its own domain name",
        ));
    }
    let in_domain = |c: char| c.is_ascii_alphanumeric() || matches!(c, '.' | '-' | '_');
    if settings.domain.len() > limits::DOMAIN_BYTES_MAX || !settings.domain.chars().all(in_domain) {
        let reason = format!("'{}' is not a domain name like example.com", settings.domain);
        return Err(Invalid::new("domain", reason));
    }
    for disk in &settings.disks {
        if !disk.path.starts_with("/dev/") {
            let reason = format!("'{}' is not the path of a disk like /dev/sda", disk.path);
            return Err(Invalid::new("disks", reason));
        }
        let (fits, range) = match disk.kind {
            DiskLimitKind::Weight => ((10..=1000).contains(&disk.value), "between 10 and 1000"),
            _ => (disk.value > 0, "greater than zero"),
        };
        if !fits {
            return Err(Invalid::new("disks", format!("{}: the value must be {range}", disk.path)));
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{DiskLimit, HostSettings};

    fn refused(settings: HostSettings, container: ContainerSpec) -> String {
        validate_host_settings(&ContainerSpec { host_settings: settings, ..container })
            .unwrap_err()
            .to_string()
    }

    #[test]
    fn what_contradicts_itself_is_refused() {
        let on_host = ContainerSpec { uts_mode: NamespaceMode::Host, ..ContainerSpec::default() };
        let named = HostSettings { domain: "example.com".into(), ..HostSettings::default() };
        assert!(refused(named, on_host).starts_with("host_settings.domain: "));
    }

    #[test]
    fn values_have_their_ranges() {
        let limit = |path: &str, kind, value| {
            let disks = vec![DiskLimit { path: path.into(), kind, value }];
            refused(HostSettings { disks, ..HostSettings::default() }, ContainerSpec::default())
        };
        assert!(limit("sda", DiskLimitKind::Reads, 1).contains("'sda' is not the path of a disk"));
        assert!(limit("/dev/sda", DiskLimitKind::Reads, 0).contains("greater than zero"));
        assert!(limit("/dev/sda", DiskLimitKind::Weight, 5).contains("between 10 and 1000"));
        let named = HostSettings { domain: "a b".into(), ..HostSettings::default() };
        assert!(refused(named, ContainerSpec::default()).contains("'a b' is not a domain name"));
    }
}
