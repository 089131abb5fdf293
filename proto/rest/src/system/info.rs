//! Answers about the daemon: its version, and information about the host.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// The answer to `GET /version`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct EngineVersion {
    pub version: String,
    /// The newest supported API version.
    pub api_version: String,
    /// The oldest supported API version.
    #[serde(rename = "MinAPIVersion")]
    pub min_api_version: String,
    /// The commit that it was built from.
    pub git_commit: String,
    /// The language that it is written in; Docker's clients show it as the Go version.
    pub go_version: String,
    /// `linux`.
    pub os: String,
    /// `amd64`, `arm64`.
    pub arch: String,
    /// The kernel's release.
    pub kernel_version: String,
    /// When it was built.
    pub build_time: String,
    /// The product.
    pub platform: VersionPlatform,
    /// Its components. Docker's clients print these instead of the fields above.
    pub components: Vec<VersionComponent>,
}

/// The product to which a version belongs.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct VersionPlatform {
    pub name: String,
}

/// One component of a product.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct VersionComponent {
    /// Its name. Docker's clients show `Engine` first.
    pub name: String,
    pub version: String,
    /// More details, under Docker's names.
    pub details: BTreeMap<String, String>,
}

impl VersionComponent {
    /// The component for the engine itself.
    pub fn engine(version: &EngineVersion) -> Self {
        let details = [
            ("ApiVersion", &version.api_version),
            ("Arch", &version.arch),
            ("BuildTime", &version.build_time),
            ("GitCommit", &version.git_commit),
            ("GoVersion", &version.go_version),
            ("KernelVersion", &version.kernel_version),
            ("MinAPIVersion", &version.min_api_version),
            ("Os", &version.os),
        ];
        let details = details.map(|(key, value)| (key.to_owned(), value.clone()));
        let mut details = BTreeMap::from(details);
        details.insert("Experimental".into(), "false".into());
        Self { name: "Engine".into(), version: version.version.clone(), details }
    }
}

/// The answer to `GET /info`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Info {
    /// The engine's id.
    #[serde(rename = "ID")]
    pub id: String,
    /// Number of containers.
    pub containers: u64,
    /// Number of running containers.
    pub containers_running: u64,
    /// Number of paused containers.
    pub containers_paused: u64,
    /// Number of stopped containers.
    pub containers_stopped: u64,
    /// Number of images.
    pub images: u64,
    /// The storage driver.
    pub driver: String,
    pub cgroup_driver: String,
    /// `1` or `2`.
    pub cgroup_version: String,
    /// The default log driver.
    pub logging_driver: String,
    /// The hostname.
    pub name: String,
    /// The engine's version.
    pub server_version: String,
    /// The host's operating system.
    pub operating_system: String,
    /// `linux`.
    #[serde(rename = "OSType")]
    pub os_type: String,
    /// The machine type.
    pub architecture: String,
    /// The kernel's release.
    pub kernel_version: String,
    /// Number of CPUs.
    #[serde(rename = "NCPU")]
    pub ncpu: u64,
    /// Memory in bytes.
    pub mem_total: u64,
    /// The data directory.
    pub docker_root_dir: String,
    /// The daemon's labels, `key=value`.
    pub labels: Vec<String>,
    /// The daemon's time.
    pub system_time: String,
    /// True if debug messages are on.
    pub debug: bool,
    /// The node's state in a swarm.
    pub swarm: SwarmInfo,
    /// Warnings for the operator.
    pub warnings: Vec<String>,
    /// The available drivers.
    pub plugins: DriverNames,
    /// The available container runtimes by name.
    pub runtimes: BTreeMap<String, RuntimePath>,
    /// The runtime that is used by default.
    pub default_runtime: String,
    /// The security features that confine containers, `name=...`.
    pub security_options: Vec<String>,
    /// Whether the memory of containers can be limited.
    pub memory_limit: bool,
    /// Whether swap can be limited.
    pub swap_limit: bool,
    /// Whether a CPU quota can be set.
    pub cpu_cfs_quota: bool,
    /// Whether a CPU quota's period can be set.
    pub cpu_cfs_period: bool,
    /// Whether shares of CPUs can be set.
    #[serde(rename = "CPUShares")]
    pub cpu_shares: bool,
    /// Whether containers can be bound to CPUs.
    #[serde(rename = "CPUSet")]
    pub cpu_set: bool,
    /// Whether the number of processes can be limited.
    pub pids_limit: bool,
    /// Whether the kernel forwards packets, which networks require.
    #[serde(rename = "IPv4Forwarding")]
    pub ipv4_forwarding: bool,
}

/// Available drivers by type.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct DriverNames {
    pub volume: Vec<String>,
    pub network: Vec<String>,
    /// Authorization plugins.
    pub authorization: Option<Vec<String>>,
    pub log: Vec<String>,
}

/// A container runtime.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct RuntimePath {
    /// The path of its program.
    pub path: String,
}

/// A node's state in a swarm.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct SwarmInfo {
    /// The node's id; empty outside a swarm.
    #[serde(rename = "NodeID")]
    pub node_id: String,
    /// The node's address for other members.
    pub node_addr: String,
    /// The address for traffic between its containers and those of other nodes; empty if none was set. Docker
    /// does not have this field.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub data_path_addr: String,
    /// `inactive`, `pending`, `active`, `error` or `locked`.
    pub local_node_state: String,
    /// True for managers.
    pub control_available: bool,
    /// The problem, if there is one.
    pub error: String,
    /// The known managers.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub remote_managers: Option<Vec<Peer>>,
    /// Number of nodes. Only set on managers.
    #[serde(skip_serializing_if = "is_zero")]
    pub nodes: u64,
    /// Number of managers. Only set on managers.
    #[serde(skip_serializing_if = "is_zero")]
    pub managers: u64,
    /// The swarm's settings. Only set on managers.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cluster: Option<crate::ClusterInfo>,
    /// Whether this manager reaches a leader. Only set on request. Docker does not have this field.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub has_quorum: Option<bool>,
}

fn is_zero(number: &u64) -> bool {
    *number == 0
}

/// A manager.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Peer {
    #[serde(rename = "NodeID")]
    pub node_id: String,
    /// `address:port`.
    pub addr: String,
}
