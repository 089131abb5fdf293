//! The groups of a swarm's settings. A setting that is missing in a request stays as it is.

use serde::{Deserialize, Serialize};
use serde_json::Value;

/// Settings of the orchestrator.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct OrchestrationSettings {
    /// Number of ended tasks to keep for each slot.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub task_history_retention_limit: Option<u64>,
    /// Percentage of a service's tasks to move to a new or returned node. Docker does not have this field.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rebalance_percent: Option<u64>,
}

/// Settings of the dispatcher.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct DispatcherSettings {
    /// Time between heartbeats in nanoseconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub heartbeat_period: Option<u64>,
}

/// Settings of the swarm's certificate authority. The signing key is secret.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct CaSettings {
    /// Validity of node certificates in nanoseconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub node_cert_expiry: Option<u64>,
    /// Incremented to replace the root certificate.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub force_rotate: Option<u64>,
    /// A new root certificate, PEM.
    #[serde(rename = "SigningCACert", skip_serializing_if = "String::is_empty")]
    pub signing_certificate: String,
    /// Its key, PEM.
    #[serde(rename = "SigningCAKey", skip_serializing_if = "String::is_empty")]
    pub signing_key: String,
    /// Not supported.
    #[serde(rename = "ExternalCAs", skip_serializing_if = "Vec::is_empty")]
    pub external_authorities: Vec<Value>,
}

impl std::fmt::Debug for CaSettings {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.write_str("CaSettings(..)")
    }
}

/// Settings of Raft.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct RaftSettings {
    /// Number of log entries after which a manager takes a snapshot.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub snapshot_interval: Option<u64>,
    /// Only 0 is supported.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub keep_old_snapshots: Option<u64>,
    /// Always 500. It cannot be changed, like the following fields.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub log_entries_for_slow_followers: Option<u64>,
    /// Always 10.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub election_tick: Option<u64>,
    /// Always 1.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub heartbeat_tick: Option<u64>,
}

/// What is encrypted.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct EncryptionSettings {
    /// Whether a restarted manager needs the unlock key.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub auto_lock_managers: Option<bool>,
    /// Whether traffic between nodes is encrypted on every network. Docker does not have this field.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub encrypt_networks: Option<bool>,
}

/// Settings for routes. Docker does not have them. An empty value restores the default.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct HttpSettings {
    /// The URL of the ACME server.
    #[serde(rename = "ACMEDirectory")]
    pub acme_directory: Option<String>,
    /// The contact of the swarm's account there.
    #[serde(rename = "ACMEEmail")]
    pub acme_email: Option<String>,
    /// Root certificates in PEM that are trusted for that server, besides the host's.
    #[serde(rename = "ACMERoots")]
    pub acme_roots: Option<String>,
    /// The providers for DNS-01.
    #[serde(rename = "ACMEDNS", skip_serializing_if = "Option::is_none")]
    pub acme_dns: Option<Vec<super::DnsProviderSettings>>,
    /// The external account binding.
    #[serde(rename = "ACMEEAB", skip_serializing_if = "Option::is_none")]
    pub acme_eab: Option<super::ExternalAccountSettings>,
    /// The addresses and ranges of proxies whose `X-Forwarded-*` headers are believed.
    pub trusted_proxies: Option<Vec<String>>,
    /// The addresses and ranges of load balancers that may name their client with the PROXY protocol.
    pub proxy_protocol_from: Option<Vec<String>>,
}
