//! Requests and answers about the swarm itself.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::Value;
use skep_model::{Availability, Cluster, Subnet};

use super::settings::{
    CaSettings, DispatcherSettings, EncryptionSettings, OrchestrationSettings, RaftSettings,
};
use crate::{Unsupported, Version, rfc3339};

/// The answer to `GET /swarm`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Swarm {
    /// The swarm.
    #[serde(flatten)]
    pub cluster: ClusterInfo,
    /// The tokens with which new nodes join; secret.
    pub join_tokens: JoinTokens,
}

/// A swarm's settings, without its secrets.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct ClusterInfo {
    #[serde(rename = "ID")]
    pub id: String,
    pub version: Version,
    /// When it was created.
    pub created_at: String,
    /// When its settings last changed.
    pub updated_at: String,
    /// Its settings.
    pub spec: SwarmSpec,
    /// Address pools for subnets.
    pub default_addr_pool: Vec<String>,
    /// Prefix length of a subnet.
    pub subnet_size: u32,
    /// The UDP port for traffic between containers on different hosts.
    pub data_path_port: u32,
    /// True while the root certificate is being replaced.
    pub root_rotation_in_progress: bool,
    /// The root certificate and the issuer of new certificates.
    #[serde(rename = "TLSInfo")]
    pub tls_info: crate::TlsInfo,
}

/// Join tokens; secret.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct JoinTokens {
    /// For workers.
    pub worker: String,
    /// For managers.
    pub manager: String,
}

impl std::fmt::Debug for JoinTokens {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.write_str("JoinTokens(..)")
    }
}

/// The answer to `GET /swarm/unlockkey`, and the body of `POST /swarm/unlock`.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct SwarmUnlockKey {
    /// `SWMKEY-1-...`; empty without autolock. Secret.
    pub unlock_key: String,
}

impl std::fmt::Debug for SwarmUnlockKey {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.write_str("SwarmUnlockKey(..)")
    }
}

/// The body of `POST /swarm/init`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct SwarmInit {
    /// The address on which to listen for members, `address[:port]`.
    pub listen_addr: String,
    /// The address at which others reach this node, `address[:port]`; detected if empty.
    pub advertise_addr: String,
    /// `active`, `pause` or `drain`.
    pub availability: String,
    /// Address pools for subnets, in CIDR notation.
    pub default_addr_pool: Option<Vec<String>>,
    /// Prefix length of a subnet; 0 for the default.
    pub subnet_size: u32,
    /// True to continue as the only manager of the swarm that this node belongs to.
    pub force_new_cluster: bool,
    /// Whether a restarted manager needs the unlock key. The same can be set in `spec`.
    pub auto_lock_managers: bool,
    /// Address or interface for the traffic between containers on different hosts; the address in
    /// `advertise_addr` if empty.
    pub data_path_addr: String,
    /// UDP port for that traffic on all nodes; 0 for the default.
    pub data_path_port: u32,
    /// The settings of the swarm.
    pub spec: SwarmSpec,
}

/// The body of `POST /swarm/join`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct SwarmJoin {
    /// The address on which to listen for members, `address[:port]`.
    pub listen_addr: String,
    /// The address at which others reach this node, `address[:port]`; detected if empty.
    pub advertise_addr: String,
    /// Address or interface for the traffic between containers on different hosts; the address in
    /// `advertise_addr` if empty.
    pub data_path_addr: String,
    /// Addresses of managers.
    pub remote_addrs: Vec<String>,
    /// The join token; secret.
    pub join_token: String,
    /// `active`, `pause` or `drain`.
    pub availability: String,
}

impl SwarmJoin {
    /// The node's initial availability.
    ///
    /// # Errors
    /// If the value is unknown.
    pub fn availability(&self) -> Result<Availability, Unsupported> {
        availability(&self.availability)
    }
}

/// Parses a node's availability; active if the text is empty.
pub(crate) fn availability(word: &str) -> Result<Availability, Unsupported> {
    if word.is_empty() {
        return Ok(Availability::default());
    }
    word.parse().map_err(|error| Unsupported::value("Availability", error))
}

/// A swarm's settings in Docker's format.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct SwarmSpec {
    /// `default`.
    pub name: String,
    /// Settings of the orchestrator.
    pub orchestration: OrchestrationSettings,
    /// Settings of the dispatcher.
    pub dispatcher: DispatcherSettings,
    /// Settings of the certificate authority.
    #[serde(rename = "CAConfig")]
    pub ca_config: CaSettings,
    /// Settings of Raft.
    pub raft: RaftSettings,
    /// What is encrypted.
    pub encryption_config: EncryptionSettings,
    #[serde(rename = "HTTP", skip_serializing_if = "Option::is_none")]
    pub http: Option<crate::HttpSettings>,
    /// Defaults for tasks. Not supported: always `{}`, which some clients need.
    pub task_defaults: BTreeMap<String, Value>,
    /// Labels of the swarm. Not supported: always `{}`.
    pub labels: BTreeMap<String, String>,
}

impl From<&Cluster> for ClusterInfo {
    fn from(cluster: &Cluster) -> Self {
        let nanos = |duration: std::time::Duration| u64::try_from(duration.as_nanos()).unwrap_or(u64::MAX);
        Self {
            id: cluster.id.to_string(),
            version: Version { index: cluster.meta.version },
            created_at: rfc3339(cluster.meta.created_at),
            updated_at: rfc3339(cluster.meta.updated_at),
            spec: SwarmSpec {
                name: "default".into(),
                orchestration: OrchestrationSettings {
                    task_history_retention_limit: Some(cluster.spec.task_history_per_slot),
                    rebalance_percent: Some(cluster.spec.rebalance_percent.into()),
                },
                dispatcher: DispatcherSettings {
                    heartbeat_period: Some(nanos(cluster.spec.heartbeat_period)),
                },
                ca_config: CaSettings {
                    node_cert_expiry: Some(nanos(cluster.spec.node_certificate_validity)),
                    force_rotate: Some(cluster.spec.force_rotate),
                    ..CaSettings::default()
                },
                raft: RaftSettings {
                    snapshot_interval: Some(cluster.spec.snapshot_interval_entries),
                    keep_old_snapshots: Some(0),
                    log_entries_for_slow_followers: Some(500),
                    election_tick: Some(10),
                    heartbeat_tick: Some(1),
                },
                encryption_config: EncryptionSettings {
                    auto_lock_managers: Some(cluster.spec.autolock),
                    encrypt_networks: Some(cluster.spec.encrypt_networks),
                },
                http: cluster.spec.has_http_settings().then(|| crate::HttpSettings {
                    acme_directory: Some(cluster.spec.acme_directory.clone()),
                    acme_email: Some(cluster.spec.acme_email.clone()),
                    acme_roots: Some(cluster.spec.acme_roots.clone()),
                    acme_dns: Some(cluster.spec.acme_dns.iter().map(Into::into).collect()),
                    acme_eab: cluster.spec.acme_eab.as_ref().map(Into::into),
                    trusted_proxies: Some(cluster.spec.trusted_proxies.clone()),
                    proxy_protocol_from: Some(cluster.spec.proxy_protocol_from.clone()),
                }),
                task_defaults: BTreeMap::new(),
                labels: BTreeMap::new(),
            },
            default_addr_pool: cluster.spec.address_pools.iter().map(Subnet::to_string).collect(),
            subnet_size: cluster.spec.subnet_prefix_bits.into(),
            data_path_port: cluster.spec.tunnel_port().into(),
            root_rotation_in_progress: cluster.root_rotation.is_some(),
            tls_info: cluster.into(),
        }
    }
}

impl From<&Cluster> for Swarm {
    fn from(cluster: &Cluster) -> Self {
        let tokens = &cluster.join_tokens;
        let join_tokens = JoinTokens { worker: tokens.worker.clone(), manager: tokens.manager.clone() };
        Self { cluster: cluster.into(), join_tokens }
    }
}
