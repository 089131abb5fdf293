//! Settings that came after the first release.

use std::path::PathBuf;

use serde::{Deserialize, Serialize};

use super::Throttle;

/// Settings that the first keepers do not know. They are sent beside the configuration as JSON, without those that
/// have their default, so that a keeper refuses only what it does not know.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct LaterSettings {
    /// A network namespace, as a path, that becomes its own one. Without it the keeper makes one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub network_at: Option<PathBuf>,
    /// The container whose network it uses. The engine names it only together with other settings of this kind.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub network_of: Option<String>,
    /// The container whose shared memory, semaphores and message queues it uses.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ipc_of: Option<String>,
    /// The container whose processes it sees, and with which it ends.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pid_of: Option<String>,
    /// Whether it sees all control groups of the node instead of its own.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub node_cgroups: bool,
    /// Weights for sharing single disks, 10 to 1000 each.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub disk_weights: Vec<Throttle>,
    /// Whether its processes wait for memory instead of being killed (cgroup version 1 only).
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub oom_kill_disabled: bool,
    /// Programs of the node that prepare its files before it starts, in this order.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub hooks: Vec<Hook>,
    /// The AppArmor profile of all its processes, which must be loaded.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub apparmor: Option<String>,
    /// Whether it may run only while the node's lease is valid.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub leased: bool,
}

/// A program of the node that prepares a container: a hook `createContainer` of the OCI runtime specification.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Hook {
    /// The program.
    pub path: PathBuf,
    /// Its arguments, with its name as the first one.
    pub args: Vec<String>,
    /// Its whole environment, `NAME=value`.
    pub env: Vec<String>,
    /// Seconds after which it is killed; none for the default.
    pub timeout_s: Option<u64>,
}

/// Process ids on the node that belong to the containers named in [`LaterSettings`].
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Neighbours {
    /// In whose network namespace it runs, instead of the node's.
    pub network: Option<i32>,
    /// In whose IPC namespace it runs.
    pub ipc: Option<i32>,
    /// In whose PID namespace it runs.
    pub pid: Option<i32>,
}
