//! Answers about networks.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::rfc3339;

/// The answer to `GET /networks/{id}`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Network {
    pub name: String,
    pub id: String,
    /// When it was created.
    pub created: String,
    /// `swarm`.
    pub scope: String,
    /// `overlay`.
    pub driver: String,
    /// Always true.
    #[serde(rename = "EnableIPv4")]
    pub enable_ipv4: bool,
    /// True if it has IPv6 addresses in addition to IPv4.
    #[serde(rename = "EnableIPv6")]
    pub enable_ipv6: bool,
    /// Its subnets.
    #[serde(rename = "IPAM")]
    pub ipam: Ipam,
    /// True if containers on it cannot reach outside.
    pub internal: bool,
    /// True if standalone containers may attach.
    pub attachable: bool,
    /// True for the ingress network.
    pub ingress: bool,
    /// Always empty.
    pub config_from: ConfigReference,
    /// Always false.
    pub config_only: bool,
    /// This node's containers on it, by id. Filled in by the caller.
    pub containers: BTreeMap<String, NetworkContainer>,
    /// The driver options as the user gave them. `encrypted` is included if traffic between nodes is
    /// encrypted.
    pub options: BTreeMap<String, String>,
    pub labels: BTreeMap<String, String>,
    /// The nodes that have tasks on it. Filled in by the caller.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub peers: Vec<NetworkPeer>,
    /// The services on it, by name. Only included on request.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub services: Option<BTreeMap<String, NetworkService>>,
}

/// The subnets of a network.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Ipam {
    /// `default`.
    pub driver: String,
    /// Always empty, because the driver has no options.
    pub options: Option<BTreeMap<String, String>>,
    /// Its subnets.
    pub config: Option<Vec<IpamConfig>>,
}

/// A subnet.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct IpamConfig {
    /// The subnet in CIDR notation.
    pub subnet: String,
    /// The part of it from which addresses are allocated, in CIDR notation; all of it if empty.
    #[serde(rename = "IPRange", skip_serializing_if = "String::is_empty")]
    pub ip_range: String,
    /// The gateway address, which is never allocated.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub gateway: String,
    /// Addresses reserved by name, on networks of one host.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub auxiliary_addresses: Option<BTreeMap<String, String>>,
}

/// A network whose configuration another one uses.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct ConfigReference {
    /// The network's name; empty for none.
    pub network: String,
}

/// A container on a network.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct NetworkContainer {
    pub name: String,
    /// The task's id, because a task has one endpoint per network.
    #[serde(rename = "EndpointID")]
    pub endpoint_id: String,
    /// The hardware address of its link; empty on networks of the swarm.
    pub mac_address: String,
    /// Its IPv4 address with the subnet's prefix length.
    #[serde(rename = "IPv4Address")]
    pub ipv4_address: String,
    /// The same for IPv6; empty without IPv6.
    #[serde(rename = "IPv6Address")]
    pub ipv6_address: String,
}

/// A node that has tasks on a network.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct NetworkPeer {
    /// Its hostname.
    pub name: String,
    /// The address of its end of the tunnel.
    #[serde(rename = "IP")]
    pub ip: String,
}

/// A service on a network.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct NetworkService {
    /// Its virtual address on the network; empty without one.
    #[serde(rename = "VIP")]
    pub vip: String,
    /// Its published ports, in the form `Target: 80, Publish: 8080`.
    pub ports: Vec<String>,
    /// Always 0. In Docker, the service's index in the load balancer.
    #[serde(rename = "LocalLBIndex")]
    pub local_lb_index: u64,
    /// Its tasks on the network.
    pub tasks: Vec<NetworkTask>,
}

/// A task on a network.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct NetworkTask {
    pub name: String,
    /// Its id, because a task has one endpoint per network.
    #[serde(rename = "EndpointID")]
    pub endpoint_id: String,
    /// Its address on the network.
    #[serde(rename = "EndpointIP")]
    pub endpoint_ip: String,
    /// `Host IP`: the address of its node.
    pub info: BTreeMap<String, String>,
}

impl From<&skep_model::Network> for Network {
    /// Converts everything except containers, peers and services, which the caller must fill in.
    fn from(network: &skep_model::Network) -> Self {
        let text = |value: Option<String>| value.unwrap_or_default();
        // A network that was just created has no allocated subnet yet.
        let subnet = network.subnet.or(network.spec.subnet);
        let gateway = network.spec.gateway.or_else(|| subnet?.host(1));
        let ipv4 = subnet.map(|subnet| IpamConfig {
            subnet: subnet.to_string(),
            ip_range: text(network.spec.ip_range.map(|range| range.to_string())),
            gateway: text(gateway.map(|gateway| gateway.to_string())),
            auxiliary_addresses: None,
        });
        let ipv6 = network.subnet6.or(network.spec.subnet6).map(|subnet| IpamConfig {
            subnet: subnet.to_string(),
            gateway: text(gateway.and_then(|gateway| network.ipv6_of(gateway)).map(|it| it.to_string())),
            ..IpamConfig::default()
        });
        let config: Vec<_> = ipv4.into_iter().chain(ipv6).collect();
        Self {
            name: network.spec.name.clone(),
            id: network.id.to_string(),
            created: rfc3339(network.meta.created_at),
            scope: "swarm".into(),
            driver: "overlay".into(),
            enable_ipv4: true,
            enable_ipv6: network.spec.ipv6 || network.subnet6.is_some(),
            ipam: Ipam {
                driver: "default".into(),
                options: None,
                config: Some(config).filter(|it| !it.is_empty()),
            },
            internal: network.spec.internal,
            attachable: network.spec.attachable,
            ingress: network.spec.ingress,
            options: options(&network.spec),
            labels: network.spec.labels.clone(),
            ..Self::default()
        }
    }
}

/// The options of a network, including `encrypted` if it is encrypted.
pub(super) fn options(spec: &skep_model::NetworkSpec) -> BTreeMap<String, String> {
    let mut options = spec.options.clone();
    if spec.encrypted {
        options.entry("encrypted".into()).or_insert_with(|| "true".into());
    }
    options
}
