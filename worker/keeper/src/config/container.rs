//! The configuration of a container.

use std::collections::BTreeMap;
use std::path::PathBuf;

use serde::{Deserialize, Serialize};

use super::mount::RootFs;
use super::{Device, Hook, Mount, ProcessConfig, Resources, Seccomp, Throttle};
use crate::{Failure, FailureKind};

/// Everything the keeper needs to create a container. The records of standalone containers store it, so a new field
/// needs a default.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ContainerConfig {
    /// Unique name of letters, digits, `.`, `_` and `-`; also the name of its cgroups.
    pub id: String,
    /// Host name inside.
    pub hostname: String,
    /// The root file system.
    pub rootfs: RootFs,
    /// The first process.
    pub process: ProcessConfig,
    /// Mounts over the root, in any order: parents are mounted first.
    pub mounts: Vec<Mount>,
    /// Device nodes in addition to the default ones.
    pub devices: Vec<Device>,
    /// Limits.
    pub resources: Resources,
    /// Directory of the container's cgroups below each hierarchy's root, for example `skep/<daemon id>`.
    pub cgroup_parent: String,
    /// System call filter.
    pub seccomp: Seccomp,
    /// Paths that must not be readable inside; see [`masked_paths`]. A trailing `*` matches every name with
    /// that prefix.
    pub masked_paths: Vec<String>,
    /// Paths that are read-only inside; see [`readonly_paths`].
    pub readonly_paths: Vec<String>,
    /// Namespaced kernel settings, `net.core.somaxconn` = `1024`.
    pub sysctls: BTreeMap<String, String>,
    /// Size of `/dev/shm` in bytes.
    pub shm_size_bytes: u64,
    /// Where output goes.
    pub log: LogConfig,
    /// Network namespace.
    pub network: Network,
    /// Which of the node's other namespaces it shares.
    #[serde(default)]
    pub node_namespaces: NodeNamespaces,
    /// A network namespace, as a path, that becomes its own one. Without it the keeper makes one.
    #[serde(default)]
    pub network_at: Option<PathBuf>,
    /// The container whose network it uses. `network` must then be the node's.
    #[serde(default)]
    pub network_of: Option<String>,
    /// The container whose shared memory, semaphores and message queues it uses.
    #[serde(default)]
    pub ipc_of: Option<String>,
    /// The container whose processes it sees, and with which it ends.
    #[serde(default)]
    pub pid_of: Option<String>,
    /// Whether it sees all control groups of the node instead of its own.
    #[serde(default)]
    pub node_cgroups: bool,
    /// Weights for sharing single disks, 10 to 1000 each.
    #[serde(default)]
    pub disk_weights: Vec<Throttle>,
    /// Whether its processes wait for memory instead of being killed (cgroup version 1 only).
    #[serde(default)]
    pub oom_kill_disabled: bool,
    /// Programs of the node that prepare its files before it starts, in this order.
    #[serde(default)]
    pub hooks: Vec<Hook>,
    /// The AppArmor profile of all its processes, which must be loaded.
    #[serde(default)]
    pub apparmor: Option<String>,
    /// Whether it may run only while the node's lease is valid.
    #[serde(default)]
    pub leased: bool,
    /// The processes in whose namespaces it runs. Only the keeper fills it in.
    #[serde(skip)]
    pub neighbours: Neighbours,
}

/// Namespaces that a container shares with its node instead of having its own.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct NodeNamespaces {
    /// It sees all processes of the node, and may signal them as far as its user is allowed to.
    pub pid: bool,
    /// It shares the node's System V memory, semaphores and message queues. `/dev/shm` is a mount and is not
    /// included.
    pub ipc: bool,
    /// It shares the node's host name.
    pub uts: bool,
}

/// Process ids on the node that belong to the containers whose namespaces a container uses.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Neighbours {
    /// In whose network namespace it runs, instead of the node's.
    pub network: Option<i32>,
    /// In whose IPC namespace it runs.
    pub ipc: Option<i32>,
    /// In whose PID namespace it runs.
    pub pid: Option<i32>,
}

/// Log files of a container.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LogConfig {
    /// The current log file; older ones are `path.1`, `path.2` and so on. `/dev/null` discards the output.
    pub path: PathBuf,
    /// Size in bytes at which a new file is started; 0: never.
    pub size_max_bytes: u64,
    /// Number of files kept, including the current one; at least 1.
    pub files_max: u32,
}

/// Network namespace of a container.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub enum Network {
    /// Its own, with only `lo`; the daemon sets it up between Create and Start.
    #[default]
    New,
    /// The node's.
    Host,
}

impl ContainerConfig {
    /// A container `id` with Docker's defaults: no limits, own network, default filter and paths, 64 MiB of
    /// shm.
    #[must_use]
    pub fn new(id: impl Into<String>, rootfs: RootFs, process: ProcessConfig, log: LogConfig) -> Self {
        let id = id.into();
        Self {
            hostname: id.chars().take(12).collect(),
            id,
            rootfs,
            process,
            mounts: Vec::new(),
            devices: Vec::new(),
            resources: Resources::default(),
            cgroup_parent: "skep".into(),
            seccomp: Seccomp::Default,
            masked_paths: masked_paths(),
            readonly_paths: readonly_paths(),
            sysctls: BTreeMap::new(),
            shm_size_bytes: 64 << 20,
            log,
            network: Network::New,
            node_namespaces: NodeNamespaces::default(),
            network_at: None,
            network_of: None,
            ipc_of: None,
            pid_of: None,
            node_cgroups: false,
            disk_weights: Vec::new(),
            oom_kill_disabled: false,
            hooks: Vec::new(),
            apparmor: None,
            leased: false,
            neighbours: Neighbours::default(),
        }
    }

    /// Refuses a configuration that cannot work, or that would write outside the container's own places.
    ///
    /// # Errors
    /// [`FailureKind::Config`], naming the field.
    pub fn check(&self) -> Result<(), Failure> {
        let refuse = |message: String| Err(Failure::new(FailureKind::Config, message));
        if !plain_name(&self.id) {
            return refuse(format!(
                "container id {:?}: use 1 to 128 letters, digits, '.', '_' or '-'",
                self.id
            ));
        }
        if !is_cgroup_path(&self.cgroup_parent) {
            return refuse(format!(
                "cgroup parent {:?} is not a relative path of plain names",
                self.cgroup_parent
            ));
        }
        if self.process.args.first().is_none_or(String::is_empty) {
            return refuse("no command given".into());
        }
        if self.hostname.len() > 63 {
            return refuse(format!("host name {:?} is longer than 63 bytes", self.hostname));
        }
        if self.log.files_max == 0 {
            return refuse("log: files_max must be at least 1".into());
        }
        for key in self.sysctls.keys() {
            if !self.sysctl_is_namespaced(key) {
                return refuse(format!("sysctl {key}: it belongs to the whole node, not to a container"));
            }
        }
        self.mounts.iter().try_for_each(Mount::check)
    }

    /// Whether a kernel setting belongs to a namespace, so that a container may have its own value.
    fn sysctl_is_namespaced(&self, key: &str) -> bool {
        let ipc = [
            "kernel.msgmax",
            "kernel.msgmnb",
            "kernel.msgmni",
            "kernel.sem",
            "kernel.shmall",
            "kernel.shmmax",
        ];
        let ipc_too = ["kernel.shmmni", "kernel.shm_rmid_forced"];
        if key.contains("..") || key.contains('/') {
            return false;
        }
        let network = key.starts_with("net.") && self.network == Network::New;
        let of_ipc = ipc.contains(&key) || ipc_too.contains(&key) || key.starts_with("fs.mqueue.");
        let of_name = key == "kernel.domainname" && !self.node_namespaces.uts;
        (of_ipc && !self.node_namespaces.ipc && self.ipc_of.is_none()) || of_name || network
    }
}

/// Whether `path` names a directory below a hierarchy's root, never the root itself.
pub(crate) fn is_cgroup_path(path: &str) -> bool {
    path.split('/').all(plain_name)
}

fn plain_name(name: &str) -> bool {
    let allowed = |c: char| c.is_ascii_alphanumeric() || matches!(c, '.' | '_' | '-');
    (1..=128).contains(&name.len()) && name.chars().all(allowed) && !name.starts_with('.')
}

/// Paths hidden in a container, as in Docker: they give information about the whole node, or act on it.
#[must_use]
pub fn masked_paths() -> Vec<String> {
    let paths = [
        "/proc/asound",
        "/proc/acpi",
        "/proc/interrupts",
        "/proc/kcore",
        "/proc/keys",
        "/proc/latency_stats",
        "/proc/timer_list",
        "/proc/timer_stats",
        "/proc/sched_debug",
        "/proc/scsi",
        "/sys/firmware",
        "/sys/devices/virtual/powercap",
        "/sys/devices/system/cpu/cpu*/thermal_throttle",
    ];
    paths.map(String::from).to_vec()
}

/// Paths that are read-only in a container, as in Docker.
#[must_use]
pub fn readonly_paths() -> Vec<String> {
    ["/proc/bus", "/proc/fs", "/proc/irq", "/proc/sys", "/proc/sysrq-trigger"].map(String::from).to_vec()
}
