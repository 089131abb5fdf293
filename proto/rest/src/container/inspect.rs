//! Answers about containers: the list, the details of one, and exit codes.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::health::{Health, HealthSummary};

/// An entry of `GET /containers/json`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct ContainerSummary {
    /// The container's id, 64 digits.
    pub id: String,
    /// Its names, each with a leading slash.
    pub names: Vec<String>,
    /// The image as named when the container was created.
    pub image: String,
    #[serde(rename = "ImageID")]
    pub image_id: String,
    /// The command in one line.
    pub command: String,
    /// When it was created, in seconds since the epoch.
    pub created: i64,
    pub ports: Vec<PortSummary>,
    pub labels: BTreeMap<String, String>,
    /// `created`, `running`, `paused`, `exited`, `dead`.
    pub state: String,
    /// The state for users: `Up 5 minutes`.
    pub status: String,
    /// Its networks by name.
    pub network_settings: Value,
    pub mounts: Vec<Value>,
    /// `{"NetworkMode": ...}`.
    pub host_config: Value,
    /// The result of its health check.
    pub health: HealthSummary,
    /// Bytes that it has written; only if asked for.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub size_rw: Option<u64>,
    /// The same with its image.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub size_root_fs: Option<u64>,
}

/// A port of a container.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct PortSummary {
    /// The node's address.
    #[serde(rename = "IP", skip_serializing_if = "String::is_empty")]
    pub ip: String,
    /// The port in the container.
    pub private_port: u16,
    /// The port on the node.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub public_port: Option<u16>,
    /// `tcp` or `udp`.
    #[serde(rename = "Type")]
    pub kind: String,
}

/// The answer to `GET /containers/{id}/json`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct ContainerInspect {
    pub id: String,
    /// When it was created.
    pub created: String,
    /// The program.
    pub path: String,
    /// Its arguments.
    pub args: Vec<String>,
    pub state: ContainerState,
    /// The image's id.
    pub image: String,
    /// Its name, with a leading slash.
    pub name: String,
    /// How often its restart policy has started it again.
    pub restart_count: u64,
    /// The storage driver.
    pub driver: String,
    /// `linux`.
    pub platform: String,
    /// Its AppArmor profile; empty on a node without AppArmor.
    pub app_armor_profile: String,
    /// The path of its log file.
    pub log_path: String,
    /// The path of its resolv.conf on the node; empty before its first start, like the next two.
    pub resolv_conf_path: String,
    /// The path of the file with its host name.
    pub hostname_path: String,
    /// The path of its hosts file.
    pub hosts_path: String,
    /// Always empty: containers have no SELinux labels.
    pub mount_label: String,
    /// Always empty, too.
    pub process_label: String,
    /// The ids of the commands that run in it or wait for their start.
    #[serde(rename = "ExecIDs")]
    pub exec_ids: Option<Vec<String>>,
    /// Docker's `Config`: the container's own settings, completed with those of its image.
    pub config: Value,
    /// Docker's `HostConfig`: the settings that concern its node.
    pub host_config: Value,
    /// Docker's `NetworkSettings`.
    pub network_settings: Value,
    pub mounts: Vec<Value>,
    /// Bytes that it has written; only if asked for.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub size_rw: Option<u64>,
    /// The same with its image.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub size_root_fs: Option<u64>,
}

/// The state of a container.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct ContainerState {
    /// `created`, `running`, `paused`, `exited`, `dead`.
    pub status: String,
    /// True while it runs.
    pub running: bool,
    /// True while it is paused.
    pub paused: bool,
    /// True while it waits for its restart policy to start it again.
    pub restarting: bool,
    /// True if the kernel killed it because memory ran out.
    #[serde(rename = "OOMKilled")]
    pub oom_killed: bool,
    /// True if it could not be removed.
    pub dead: bool,
    /// The id of its main process; 0 if it does not run.
    pub pid: u32,
    pub exit_code: i32,
    pub error: String,
    /// When it was started.
    pub started_at: String,
    /// When it ended.
    pub finished_at: String,
    /// The result of its health check; none without a check.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub health: Option<Health>,
}

/// The answer to `POST /containers/{id}/wait`.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct ExitResult {
    pub status_code: i32,
}
