//! The small objects in a `HostConfig`.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// A port on the node that forwards to a container.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct PortBinding {
    /// The node's address; empty for all addresses.
    pub host_ip: String,
    /// The port; empty for a free one, or a range like `9000-9009` for a free one of these.
    pub host_port: String,
}

/// When a container is started again by itself.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct RestartPolicyName {
    /// `no`, `on-failure`, `always` or `unless-stopped`; the first if empty.
    pub name: String,
    /// How often in a row `on-failure` tries; 0 for no limit.
    pub maximum_retry_count: u64,
}

/// The log driver of a container.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct LogDriver {
    /// The driver.
    #[serde(rename = "Type")]
    pub kind: String,
    /// Its options, e.g. `max-size`.
    pub config: Option<BTreeMap<String, String>>,
}
