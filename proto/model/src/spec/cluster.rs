//! The settings that users can change for a whole swarm.

use std::time::Duration;

use crate::{DnsProvider, ExternalAccount, Subnet, limits};

/// The settings of a swarm.
#[derive(Clone, Debug, PartialEq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct ClusterSpec {
    /// Number of ended tasks that are kept per slot.
    pub task_history_per_slot: u64,
    /// Time between two heartbeats of an agent.
    pub heartbeat_period: Duration,
    /// How long a node's certificate is valid.
    pub node_certificate_validity: Duration,
    /// Address pools for the subnets of new networks, tried in this order.
    pub address_pools: Vec<Subnet>,
    /// True if the user named the pools. Otherwise the swarm changes to another of
    /// [`crate::limits::ADDRESS_POOLS_AUTOMATIC`] if the nodes' routes cover the one that it has.
    pub pools_given: bool,
    /// Prefix length of a subnet taken from a pool.
    pub subnet_prefix_bits: u8,
    /// Incremented to request a new root certificate.
    pub force_rotate: u64,
    /// Number of log entries after which a manager takes a snapshot.
    pub snapshot_interval_entries: u64,
    /// True if a restarted manager must be given the unlock key before it can rejoin.
    pub autolock: bool,
    /// True if traffic between nodes is encrypted on every network, including the ingress network.
    pub encrypt_networks: bool,
    /// The UDP port of every node's tunnel, fixed when the swarm is created. Zero means
    /// [`crate::limits::TUNNEL_PORT_DEFAULT`].
    pub data_path_port: u16,
    /// Share of a service's tasks, in percent, that is moved to a new or returned node; 0 turns this off.
    pub rebalance_percent: u8,
    /// The URL of the ACME server that certifies the names of routes; empty for Let's Encrypt.
    pub acme_directory: String,
    /// The contact of the swarm's account there; may be empty.
    pub acme_email: String,
    /// Root certificates in PEM that are trusted for that server, besides the host's.
    pub acme_roots: String,
    /// The names of their domains are validated by DNS-01.
    pub acme_dns: Vec<DnsProvider>,
    pub acme_eab: Option<ExternalAccount>,
    /// The addresses and ranges of proxies whose `X-Forwarded-*` headers are believed.
    pub trusted_proxies: Vec<String>,
    /// The addresses and ranges of load balancers that may name their client with the PROXY protocol.
    pub proxy_protocol_from: Vec<String>,
}

impl ClusterSpec {
    /// Whether the swarm chooses its pool itself. Older versions did not record if the user named it.
    pub fn has_automatic_pool(&self) -> bool {
        let is_automatic = |pool| limits::ADDRESS_POOLS_AUTOMATIC.contains(pool);
        !self.pools_given && matches!(self.address_pools.as_slice(), [pool] if is_automatic(pool))
    }

    /// The URL of the ACME server.
    pub fn acme_server(&self) -> &str {
        if self.acme_directory.is_empty() {
            "https://acme-v02.api.letsencrypt.org/directory"
        } else {
            &self.acme_directory
        }
    }

    /// Whether anything about routes is set.
    pub fn has_http_settings(&self) -> bool {
        let texts = [&self.acme_directory, &self.acme_email, &self.acme_roots];
        texts.iter().any(|text| !text.is_empty()) || self.has_load_balancer() || self.has_acme_secrets()
    }

    /// Whether DNS-01 or external account binding is set.
    pub fn has_acme_secrets(&self) -> bool {
        !self.acme_dns.is_empty() || self.acme_eab.is_some()
    }

    /// Whether requests are said to come through another proxy.
    pub fn has_load_balancer(&self) -> bool {
        !self.trusted_proxies.is_empty() || !self.proxy_protocol_from.is_empty()
    }

    /// The UDP port of every node's tunnel.
    pub fn tunnel_port(&self) -> u16 {
        if self.data_path_port == 0 { limits::TUNNEL_PORT_DEFAULT } else { self.data_path_port }
    }
}

impl Default for ClusterSpec {
    fn default() -> Self {
        Self {
            task_history_per_slot: limits::TASK_HISTORY_PER_SLOT_DEFAULT,
            heartbeat_period: limits::HEARTBEAT_PERIOD_DEFAULT,
            node_certificate_validity: limits::NODE_CERTIFICATE_VALIDITY,
            address_pools: vec![limits::ADDRESS_POOL_DEFAULT],
            pools_given: false,
            subnet_prefix_bits: limits::SUBNET_PREFIX_BITS_DEFAULT,
            force_rotate: 0,
            snapshot_interval_entries: limits::SNAPSHOT_INTERVAL_ENTRIES,
            autolock: false,
            encrypt_networks: false,
            data_path_port: 0,
            rebalance_percent: 0,
            acme_directory: String::new(),
            acme_email: String::new(),
            acme_roots: String::new(),
            acme_dns: Vec::new(),
            acme_eab: None,
            trusted_proxies: Vec::new(),
            proxy_protocol_from: Vec::new(),
        }
    }
}
