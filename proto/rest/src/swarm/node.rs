//! Requests and answers about nodes.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::{GenericResource, TlsInfo, Unsupported, Version, rfc3339};

/// The answer to `GET /nodes/{id}`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Node {
    #[serde(rename = "ID")]
    pub id: String,
    pub version: Version,
    /// When it joined.
    pub created_at: String,
    /// When it last changed.
    pub updated_at: String,
    /// The settings from the operator.
    pub spec: NodeSpec,
    /// What the node reports about itself.
    pub description: NodeDescription,
    /// Its state.
    pub status: NodeStatus,
    /// Its Raft membership, for managers.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub manager_status: Option<ManagerStatus>,
}

/// The operator's settings for a node.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct NodeSpec {
    pub labels: BTreeMap<String, String>,
    /// `worker` or `manager`.
    pub role: String,
    /// `active`, `pause` or `drain`.
    pub availability: String,
}

/// What a node reports about itself.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct NodeDescription {
    pub hostname: String,
    /// Machine type and operating system.
    pub platform: Platform,
    /// CPUs and memory.
    pub resources: Resources,
    pub engine: EngineDescription,
    /// The root certificate that it trusts and the issuer of its own one.
    #[serde(rename = "TLSInfo")]
    pub tls_info: TlsInfo,
    /// Its named volumes. Docker does not have this field.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub volumes: Vec<String>,
    /// Not Docker's: whether its disk is too full for another container.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub disk_full: bool,
    /// Not Docker's: why it cannot write to its disk.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub disk_fault: String,
}

/// Machine type and operating system.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Platform {
    /// E.g. `x86_64`.
    pub architecture: String,
    /// `linux`.
    #[serde(rename = "OS")]
    pub os: String,
}

/// CPUs and memory.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Resources {
    /// Billionths of a CPU.
    #[serde(rename = "NanoCPUs")]
    pub nano_cpus: u64,
    pub memory_bytes: u64,
    /// Generic resources, such as GPUs.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub generic_resources: Option<Vec<GenericResource>>,
}

/// A node's engine.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct EngineDescription {
    pub engine_version: String,
    /// Its daemon's labels.
    pub labels: BTreeMap<String, String>,
}

/// The state of a node.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct NodeStatus {
    /// `unknown`, `down`, `ready` or `disconnected`.
    pub state: String,
    /// The reason for the state.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub message: String,
    /// The address from which it last connected.
    pub addr: String,
    /// How far its clock is ahead of the leader's, in milliseconds. Negative if it is behind; 0 for less than
    /// a second. Docker does not have this field.
    #[serde(skip_serializing_if = "is_zero")]
    pub clock_ahead_ms: i64,
    /// Whether no other node reaches it through the tunnel, so that it gets no new tasks with networks or ports.
    /// Docker does not have this field.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub unreachable: bool,
}

impl NodeStatus {
    /// A message about a wrong clock, for users; none if the clock is right.
    #[must_use]
    pub fn clock(&self) -> Option<String> {
        let side = if self.clock_ahead_ms < 0 { "behind" } else { "ahead of" };
        let apart = std::time::Duration::from_millis(self.clock_ahead_ms.unsigned_abs());
        (self.clock_ahead_ms != 0).then(|| format!("{:.1}s {side} the leader's", apart.as_secs_f64()))
    }
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde asks so")]
fn is_zero(value: &i64) -> bool {
    *value == 0
}

/// A manager's Raft membership.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct ManagerStatus {
    /// True for the leader.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub leader: bool,
    /// `unknown`, `unreachable` or `reachable`.
    pub reachability: String,
    /// The address at which members reach it.
    pub addr: String,
}

impl From<&skep_model::Node> for Node {
    /// Converts everything except `manager_status`, which the caller must fill in.
    fn from(node: &skep_model::Node) -> Self {
        let description = &node.description;
        Self {
            id: node.id.to_string(),
            version: Version { index: node.meta.version },
            created_at: rfc3339(node.meta.created_at),
            updated_at: rfc3339(node.meta.updated_at),
            spec: NodeSpec {
                labels: node.spec.labels.clone(),
                role: node.spec.role.to_string(),
                availability: node.spec.availability.to_string(),
            },
            description: NodeDescription {
                hostname: description.hostname.clone(),
                platform: Platform {
                    architecture: description.architecture.clone(),
                    os: description.os.clone(),
                },
                resources: Resources {
                    nano_cpus: description.nano_cpus,
                    memory_bytes: description.memory_bytes,
                    generic_resources: Some(description.generic.iter().map(GenericResource::from).collect())
                        .filter(|all: &Vec<_>| !all.is_empty()),
                },
                engine: EngineDescription {
                    engine_version: description.engine_version.clone(),
                    labels: description.engine_labels.clone(),
                },
                tls_info: node.certificate.as_ref().map(TlsInfo::from).unwrap_or_default(),
                volumes: description.volumes.clone(),
                disk_full: description.disk_full,
                disk_fault: description.disk_fault.clone(),
            },
            status: NodeStatus {
                state: node.status.state.to_string(),
                message: node.status.message.to_string(),
                addr: node.status.address.clone(),
                clock_ahead_ms: node.status.clock_ahead_ms,
                unreachable: node.status.unreachable,
            },
            manager_status: None,
        }
    }
}

impl TryFrom<NodeSpec> for skep_model::NodeSpec {
    type Error = Unsupported;

    fn try_from(spec: NodeSpec) -> Result<Self, Unsupported> {
        use skep_model::NodeRole;
        let role =
            [NodeRole::Worker, NodeRole::Manager].into_iter().find(|role| role.to_string() == spec.role);
        let availability = spec.availability.parse();
        Ok(Self {
            labels: spec.labels,
            role: role.ok_or_else(|| {
                Unsupported::value("Role", format!("'{}' is not one of worker, manager", spec.role))
            })?,
            availability: availability.map_err(|error| Unsupported::value("Availability", error))?,
        })
    }
}
