//! The container part of a service's spec.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use skep_model as model;

use super::{
    ConfigFile, Device, DnsConfig, HealthConfig, Hook, Mount, Privileges, ProjectFile, SecretReference,
    TaskHostConfig, Ulimit, filled, is_zero,
    isolation::{namespace, shared},
    nanos,
};
use crate::Unsupported;

/// The container that a task runs.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct ContainerSpec {
    pub image: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub labels: Option<BTreeMap<String, String>>,
    /// Replaces the image's entrypoint.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub command: Option<Vec<String>>,
    /// Replaces the image's command.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub args: Option<Vec<String>>,
    #[serde(skip_serializing_if = "String::is_empty")]
    pub hostname: String,
    /// `NAME=value`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub env: Option<Vec<String>>,
    /// The working directory.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub dir: String,
    /// `user[:group]`.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub user: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub mounts: Option<Vec<Mount>>,
    #[serde(skip_serializing_if = "String::is_empty")]
    pub stop_signal: String,
    /// Nanoseconds between the stop signal and SIGKILL.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stop_grace_period: Option<u64>,
    /// `default` or empty.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub isolation: String,
    /// Additional groups.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub groups: Option<Vec<String>>,
    /// Restrictions on its processes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub privileges: Option<Privileges>,
    /// Whether it has a small init process.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub init: Option<bool>,
    /// True if it has a terminal.
    #[serde(rename = "TTY", skip_serializing_if = "std::ops::Not::not")]
    pub tty: bool,
    /// True if its standard input stays open.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub open_stdin: bool,
    /// True if its root file system is read-only.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub read_only: bool,
    /// Additional lines for its hosts file: `address name [name...]`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub hosts: Option<Vec<String>>,
    /// DNS settings.
    #[serde(rename = "DNSConfig", skip_serializing_if = "Option::is_none")]
    pub dns_config: Option<DnsConfig>,
    /// The health check.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub healthcheck: Option<HealthConfig>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub secrets: Option<Vec<SecretReference>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub configs: Option<Vec<ConfigFile>>,
    /// Kernel settings within its own namespaces.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sysctls: Option<BTreeMap<String, String>>,
    /// Additional capabilities.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub capability_add: Option<Vec<String>>,
    /// Default capabilities to remove.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub capability_drop: Option<Vec<String>>,
    /// Resource limits of its processes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ulimits: Option<Vec<Ulimit>>,
    /// How likely the kernel is to kill it when memory runs out, from -1000 (never) to 1000.
    #[serde(skip_serializing_if = "is_zero")]
    pub oom_score_adj: i32,
    /// The files of its project that were sent with it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub project_files: Option<Vec<ProjectFile>>,
    /// Commands that are run in it after its start.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub post_start: Option<Vec<Hook>>,
    /// Commands that are run in it before its stop.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pre_stop: Option<Vec<Hook>>,
    /// True for a privileged container. Docker does not have this field and the following ones for services.
    /// They have the same names as in Docker's API for single containers.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub privileged: bool,
    /// Devices of the node.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub devices: Option<Vec<Device>>,
    /// Size of `/dev/shm` in bytes; 0 for the default.
    #[serde(skip_serializing_if = "is_zero")]
    pub shm_size: u64,
    /// `host` to use the node's PID namespace.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub pid_mode: String,
    /// `host` to share memory with the node.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub ipc_mode: String,
    /// `host` to use the node's hostname.
    #[serde(rename = "UTSMode", skip_serializing_if = "String::is_empty")]
    pub uts_mode: String,
    /// When the image is pulled: `always`, `never` or `missing` (the default).
    #[serde(skip_serializing_if = "String::is_empty")]
    pub pull_policy: String,
    /// Settings for the node's CPUs, disks, devices and kernel.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub host_config: Option<Box<TaskHostConfig>>,
}

impl From<&model::ContainerSpec> for ContainerSpec {
    fn from(spec: &model::ContainerSpec) -> Self {
        Self {
            image: spec.image.clone(),
            labels: (!spec.labels.is_empty()).then(|| spec.labels.clone()),
            command: filled(spec.entrypoint.clone()),
            args: filled(spec.command.clone()),
            hostname: spec.hostname.clone(),
            env: filled(spec.environment.clone()),
            dir: spec.working_directory.clone(),
            user: spec.user.clone(),
            mounts: filled(spec.mounts.iter().map(Mount::from).collect()),
            project_files: filled(spec.project_files.iter().map(ProjectFile::from).collect()),
            stop_signal: spec.stop_signal.clone(),
            stop_grace_period: spec.stop_grace.map(nanos),
            isolation: "default".into(),
            groups: filled(spec.groups.clone()),
            privileges: Privileges::of(spec),
            init: spec.init,
            tty: spec.tty,
            open_stdin: spec.open_stdin,
            read_only: spec.read_only,
            hosts: filled(spec.hosts.clone()),
            dns_config: (spec.dns != model::DnsConfig::default()).then(|| DnsConfig::from(&spec.dns)),
            healthcheck: spec.health.as_ref().map(HealthConfig::from),
            secrets: filled(spec.secrets.iter().map(SecretReference::from).collect()),
            configs: filled(spec.configs.iter().map(ConfigFile::from).collect()),
            sysctls: (!spec.sysctls.is_empty()).then(|| spec.sysctls.clone()),
            capability_add: filled(spec.capability_add.clone()),
            capability_drop: filled(spec.capability_drop.clone()),
            ulimits: filled(spec.ulimits.iter().map(Ulimit::from).collect()),
            oom_score_adj: spec.oom_score_adj,
            post_start: filled(spec.post_start.iter().map(Hook::from).collect()),
            pre_stop: filled(spec.pre_stop.iter().map(Hook::from).collect()),
            privileged: spec.privileged,
            devices: filled(spec.devices.iter().map(Device::from).collect()),
            shm_size: spec.shm_bytes,
            pid_mode: shared(spec.pid_mode),
            ipc_mode: shared(spec.ipc_mode),
            uts_mode: shared(spec.uts_mode),
            pull_policy: match spec.pull {
                model::PullPolicy::Missing => String::new(),
                policy => policy.to_string(),
            },
            host_config: TaskHostConfig::of(&spec.host_settings).map(Box::new),
        }
    }
}

impl TryFrom<ContainerSpec> for model::ContainerSpec {
    type Error = Unsupported;

    fn try_from(spec: ContainerSpec) -> Result<Self, Unsupported> {
        if !matches!(spec.isolation.as_str(), "" | "default") {
            return Err(Unsupported::Field { field: "ContainerSpec.Isolation".into() });
        }
        let (no_new_privileges, seccomp, apparmor) = spec.privileges.unwrap_or_default().into_model()?;
        let pull = match spec.pull_policy.as_str() {
            "" => model::PullPolicy::default(),
            word => word.parse().map_err(|error| Unsupported::value("ContainerSpec.PullPolicy", error))?,
        };
        Ok(Self {
            image: spec.image,
            entrypoint: spec.command.unwrap_or_default(),
            command: spec.args.unwrap_or_default(),
            environment: spec.env.unwrap_or_default(),
            hostname: spec.hostname,
            user: spec.user,
            working_directory: spec.dir,
            labels: spec.labels.unwrap_or_default(),
            mounts: try_all(spec.mounts)?,
            project_files: try_all(spec.project_files)?,
            stop_signal: spec.stop_signal,
            stop_grace: spec.stop_grace_period.map(Duration::from_nanos),
            groups: spec.groups.unwrap_or_default(),
            tty: spec.tty,
            open_stdin: spec.open_stdin,
            init: spec.init,
            read_only: spec.read_only,
            hosts: spec.hosts.unwrap_or_default(),
            dns: spec.dns_config.map(Into::into).unwrap_or_default(),
            capability_add: spec.capability_add.unwrap_or_default(),
            capability_drop: spec.capability_drop.unwrap_or_default(),
            sysctls: spec.sysctls.unwrap_or_default(),
            ulimits: all(spec.ulimits),
            oom_score_adj: spec.oom_score_adj,
            no_new_privileges,
            health: spec.healthcheck.map(TryInto::try_into).transpose()?,
            secrets: try_all(spec.secrets)?,
            configs: try_all(spec.configs)?,
            post_start: all(spec.post_start),
            pre_stop: all(spec.pre_stop),
            privileged: spec.privileged,
            devices: all(spec.devices),
            shm_bytes: spec.shm_size,
            pid_mode: namespace("ContainerSpec.PidMode", &spec.pid_mode)?,
            ipc_mode: namespace("ContainerSpec.IpcMode", &spec.ipc_mode)?,
            uts_mode: namespace("ContainerSpec.UTSMode", &spec.uts_mode)?,
            seccomp,
            apparmor,
            pull,
            host_settings: spec.host_config.map(|host| host.into_model()).transpose()?.unwrap_or_default(),
        })
    }
}

fn all<T: Into<M>, M>(items: Option<Vec<T>>) -> Vec<M> {
    items.into_iter().flatten().map(Into::into).collect()
}

fn try_all<T, M>(items: Option<Vec<T>>) -> Result<Vec<M>, Unsupported>
where
    M: TryFrom<T, Error = Unsupported>,
{
    items.into_iter().flatten().map(TryInto::try_into).collect()
}
