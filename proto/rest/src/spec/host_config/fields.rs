//! The part of a container's settings that concerns the node: mounts, ports and limits.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use skep_model as model;

use super::devices::{DeviceRequest, ThrottleDevice, WeightDevice};
use crate::Unsupported;
use crate::spec::{Device, Mount, Ulimit};

/// Settings of a standalone container that concern its node (Docker's `HostConfig`).
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct HostConfig {
    /// Mounts in the short form `source:target[:ro]`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub binds: Option<Vec<String>>,
    /// More mounts.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub mounts: Option<Vec<Mount>>,
    /// File systems in memory: their options by path.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tmpfs: Option<BTreeMap<String, String>>,
    /// `default`, `bridge`, `none`, `host`, `container:NAME`, or a network's name.
    pub network_mode: String,
    /// Names that only this container knows, as `CONTAINER:NAME`, on its first network.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub links: Option<Vec<String>>,
    /// Published ports: maps a port like `80/tcp` to ports on the node.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub port_bindings: Option<BTreeMap<String, Option<Vec<PortBinding>>>>,
    /// True if the container is removed as soon as it has ended.
    pub auto_remove: bool,
    /// When it is started again by itself.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub restart_policy: Option<RestartPolicyName>,
    /// Maximum memory in bytes; 0 for unlimited.
    pub memory: u64,
    /// Memory that it keeps when the node runs short, in bytes.
    pub memory_reservation: u64,
    /// Maximum CPU use in billionths of a CPU; 0 for unlimited.
    pub nano_cpus: u64,
    /// Maximum number of processes; 0 or less for unlimited.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pids_limit: Option<i64>,
    /// `json-file`, `local` or `none`; the first if empty.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub log_config: Option<LogDriver>,
    /// Paths that are hidden in the container, instead of the default ones.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub masked_paths: Option<Vec<String>>,
    /// Paths that the container cannot write to, instead of the default ones.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub readonly_paths: Option<Vec<String>>,
    /// The size of the client's terminal. Has no effect.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub console_size: Option<Vec<u64>>,
    /// Tendency to swap, 0 to 100, on control groups of version 1; -1 for the node's.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub memory_swappiness: Option<i64>,
    /// Memory and swap together, in bytes; -1 for unlimited swap.
    pub memory_swap: i64,
    /// Weight where CPUs are busy; 1024 is normal.
    pub cpu_shares: u64,
    /// Microseconds of CPU time in each period; the same limit as `nano_cpus`.
    pub cpu_quota: i64,
    /// That period in microseconds; 100000 if 0.
    pub cpu_period: u64,
    /// The CPUs that it may use: `0-2,4`.
    pub cpuset_cpus: String,
    /// The NUMA nodes whose memory it may use.
    pub cpuset_mems: String,
    /// Weight where disks are busy, 10 to 1000.
    pub blkio_weight: u16,
    /// Whether every port of its image gets a free port of the node.
    pub publish_all_ports: bool,
    /// Additional capabilities.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cap_add: Option<Vec<String>>,
    /// Default capabilities to remove.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cap_drop: Option<Vec<String>>,
    /// Devices of the node.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub devices: Option<Vec<Device>>,
    /// Upstream DNS servers.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub dns: Option<Vec<String>>,
    /// Options for resolv.conf(5).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub dns_options: Option<Vec<String>>,
    /// Search domains for short names.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub dns_search: Option<Vec<String>>,
    /// Additional hosts: `name:address`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub extra_hosts: Option<Vec<String>>,
    /// Additional groups.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub group_add: Option<Vec<String>>,
    /// Whether it has a small init process.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub init: Option<bool>,
    /// `private`, `shareable`, `container:NAME`, or `host` to share memory with the node.
    pub ipc_mode: String,
    /// `container:NAME` to see its processes, or `host` for the node's.
    pub pid_mode: String,
    /// `host` to use the node's hostname.
    #[serde(rename = "UTSMode")]
    pub uts_mode: String,
    /// How likely the kernel is to kill it when memory runs out, from -1000 (never) to 1000.
    pub oom_score_adj: i32,
    /// Whether it may do nearly everything that root may do on the node.
    pub privileged: bool,
    /// Whether its root file system is read-only.
    pub readonly_rootfs: bool,
    /// `no-new-privileges`, `seccomp=` with a profile or `unconfined`, and others.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub security_opt: Option<Vec<String>>,
    /// Size of `/dev/shm` in bytes; 0 for the default.
    pub shm_size: u64,
    /// Kernel settings within its own namespaces.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sysctls: Option<BTreeMap<String, String>>,
    /// Resource limits of its processes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ulimits: Option<Vec<Ulimit>>,
    /// Notes for other programs. They have no effect.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub annotations: Option<BTreeMap<String, String>>,
    /// `host` to see all control groups of the node.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub cgroupns_mode: String,
    /// `host` or nothing, which is the same: containers have no user namespaces of their own.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub userns_mode: String,
    /// `local` or nothing, which is the same.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub volume_driver: String,
    /// Containers whose mounts it gets, as `CONTAINER[:ro]`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub volumes_from: Option<Vec<String>>,
    /// Devices that it may use if it makes their nodes itself, like `c 42:* rmw`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub device_cgroup_rules: Option<Vec<String>>,
    /// Devices that files of their vendors describe (Container Device Interface).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub device_requests: Option<Vec<DeviceRequest>>,
    /// Weights where single disks are busy.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub blkio_weight_device: Option<Vec<WeightDevice>>,
    /// Bytes per second that are read from a disk.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub blkio_device_read_bps: Option<Vec<ThrottleDevice>>,
    /// Bytes per second that are written to a disk.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub blkio_device_write_bps: Option<Vec<ThrottleDevice>>,
    /// Reads per second from a disk.
    #[serde(rename = "BlkioDeviceReadIOps", skip_serializing_if = "Option::is_none")]
    pub blkio_device_read_iops: Option<Vec<ThrottleDevice>>,
    /// Writes per second to a disk.
    #[serde(rename = "BlkioDeviceWriteIOps", skip_serializing_if = "Option::is_none")]
    pub blkio_device_write_iops: Option<Vec<ThrottleDevice>>,
    /// Whether its processes wait for memory instead of being killed, on control groups of version 1.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub oom_kill_disable: Option<bool>,
    /// `runc`, `keeper` or nothing, which are the same.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub runtime: String,
    /// `default` or nothing, which is the same.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub isolation: String,
    /// Where the client writes the container's id. Has no effect.
    #[serde(rename = "ContainerIDFile", skip_serializing_if = "String::is_empty")]
    pub container_id_file: String,
}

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

impl HostConfig {
    pub(crate) fn resources(&self) -> Result<model::Resources, Unsupported> {
        let limits = model::Limits {
            nano_cpus: self.cpu_limit(),
            memory_bytes: self.memory,
            pids: u64::try_from(self.pids_limit.unwrap_or_default()).unwrap_or_default(),
            swap_bytes: self.swap()?,
        };
        let reservations =
            model::Reservations { memory_bytes: self.memory_reservation, ..Default::default() };
        Ok(model::Resources { limits, reservations })
    }
}
