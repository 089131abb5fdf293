//! Writes the settings of networks.

use serde_json::Value;
use skep_model::{Subnet, limits};

use super::section::Section;
use crate::render::JsonFields;

/// JsonFields that say nothing about what the user wants.
const OBSERVED: [&str; 13] = [
    "Name",
    "Id",
    "Created",
    "Scope",
    "Driver",
    "EnableIPv4",
    "Ingress",
    "ConfigFrom",
    "ConfigOnly",
    "Containers",
    "Peers",
    "Services",
    "Status",
];

/// The settings of a network in a stack file. `cluster` is the answer to `GET /swarm`.
pub(super) fn settings(network: &mut JsonFields, cluster: &Value) -> Section {
    let mut section = Section::default();
    network.ignore(&OBSERVED);
    section.put("internal", network.is_true("Internal"));
    section.put("attachable", network.is_true("Attachable"));
    section.put("enable_ipv6", network.is_true("EnableIPv6"));
    section.put("driver_opts", options(network));
    let mut ipam = Section::default();
    ipam.put("config", ranges(network, cluster).into_iter().map(AddressRange::section).collect::<Vec<_>>());
    section.put("ipam", ipam);
    section.put("labels", network.user_labels("Labels"));
    section
}

/// The same settings as flags of `skep network create`.
pub(super) fn flags(network: &mut JsonFields, cluster: &Value) -> String {
    let mut flags = String::new();
    for (name, flag) in [("Internal", "internal"), ("Attachable", "attachable"), ("EnableIPv6", "ipv6")] {
        if network.is_true(name) {
            flags.push_str(&format!(" --{flag}"));
        }
    }
    if !options(network).is_empty() {
        flags.push_str(" -o encrypted");
    }
    for range in ranges(network, cluster) {
        flags.push_str(&format!(" --subnet {}", range.subnet));
    }
    flags
}

/// Options without those in which Docker notes what it has allocated.
fn options(network: &mut JsonFields) -> std::collections::BTreeMap<String, String> {
    let mut options = network.labels("Options");
    options.retain(|name, _| !name.starts_with("com.docker.network."));
    options
}

struct AddressRange {
    subnet: String,
    ip_range: Option<String>,
    gateway: Option<String>,
}

impl AddressRange {
    fn section(self) -> Section {
        let mut section = Section::default();
        section.put("subnet", self.subnet);
        section.put("ip_range", self.ip_range);
        section.put("gateway", self.gateway);
        section
    }
}

/// The subnets that the user chose. The API shows allocated ones in the same way, so those that look like one from
/// the swarm's pool are left out.
fn ranges(network: &mut JsonFields, cluster: &Value) -> Vec<AddressRange> {
    let found = network.within("IPAM", |ipam| {
        ipam.ignore(&["Driver"]);
        ipam.each("Config", |config| {
            let subnet = config.text("Subnet").unwrap_or_default();
            let gateway = config.text("Gateway").filter(|gateway| !is_usual(gateway, &subnet));
            AddressRange { subnet, ip_range: config.text("IPRange"), gateway }
        })
    });
    found.into_iter().filter(|range| !range.subnet.is_empty() && !is_allocated(range, cluster)).collect()
}

/// Whether a network with this subnet has this gateway unless its user wants another one.
fn is_usual(gateway: &str, subnet: &str) -> bool {
    let first = subnet.parse::<Subnet>().ok().and_then(|subnet| subnet.host(1));
    // For IPv6, nobody can choose it.
    first.is_none_or(|first| gateway == first.to_string())
}

fn is_allocated(range: &AddressRange, cluster: &Value) -> bool {
    let Ok(subnet) = range.subnet.parse::<Subnet>() else { return false };
    let pools = cluster["DefaultAddrPool"].as_array().into_iter().flatten();
    let pools: Vec<Subnet> = pools.filter_map(|pool| pool.as_str()?.parse().ok()).collect();
    let pools = if pools.is_empty() { vec![limits::ADDRESS_POOL_DEFAULT] } else { pools };
    let size = cluster["SubnetSize"].as_u64().filter(|size| *size != 0);
    let size = size.unwrap_or_else(|| limits::SUBNET_PREFIX_BITS_DEFAULT.into());
    range.ip_range.is_none()
        && u64::from(subnet.prefix_bits) == size
        && pools.iter().any(|pool| pool.contains(subnet.address))
}
