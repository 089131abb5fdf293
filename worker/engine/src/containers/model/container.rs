//! What the engine knows of one container: its description and its current state.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use skep_image::Config;
use skep_keeper::client::Attached;
use skep_model::{ContainerStatus, TaskId};
use skep_runtime::Latest;
use tokio::sync::oneshot;

use super::health::Health;
use super::log_target::ForwardTarget;
use super::programs::Programs;
use super::standalone::StandaloneRecord;
use super::state::{ContainerState, Phase};
use crate::error::EngineError;
use crate::host::apparmor::shown_profile;
use crate::networks::connection::{HostPort, NetworkConnection, StoredDns};
use crate::volumes::stored_mount::StoredMount;

/// Description of a container. It is fixed, except that each start and end of a standalone container changes
/// its networks, ports and progress.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ContainerInfo {
    /// Its id, 64 hexadecimal digits.
    pub id: String,
    pub name: String,
    /// The id of the task that it runs, if any.
    pub task: Option<String>,
    /// The image's name, as the user gave it.
    pub image: String,
    pub image_id: String,
    /// The command line of its process.
    pub command: Vec<String>,
    pub environment: Vec<String>,
    /// The working directory of its process.
    pub working_directory: String,
    /// The user that its process runs as.
    pub user: String,
    /// Its host name.
    pub hostname: String,
    /// The domain name that belongs to it; empty for none.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub domain: String,
    /// Its spec merged with its image's configuration.
    #[serde(default)]
    pub settings: Box<Config>,
    pub labels: BTreeMap<String, String>,
    /// What is mounted into it.
    pub mounts: Vec<StoredMount>,
    /// Its networks and its addresses there.
    pub networks: Vec<NetworkConnection>,
    /// True if it may reach addresses outside its networks.
    pub egress: bool,
    /// True if it uses the network of its node.
    #[serde(default)]
    pub on_host_network: bool,
    /// The id of the container whose network namespace a task shares; see [`Self::network_owner`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) network_of: Option<String>,
    /// Ports of this host that lead to this container only.
    #[serde(default)]
    pub ports: Vec<HostPort>,
    /// When it was made, nanoseconds since the epoch.
    pub created_ns: u64,
    /// The signal that asks it to stop.
    pub stop_signal: String,
    /// Milliseconds between that signal and SIGKILL.
    pub stop_grace_ms: u64,
    /// Limits: billionths of a CPU, bytes of memory, number of processes; zero means unlimited.
    pub limits: (u64, u64, u64),
    /// Additional lines for its hosts(5) file.
    pub hosts: Vec<String>,
    /// Its DNS settings.
    pub dns: StoredDns,
    /// True when its process has a terminal.
    pub terminal: bool,
    /// True when its standard input is open.
    pub stdin: bool,
    /// False if its output is not stored.
    pub logs: bool,
    /// The log server that its output is forwarded to.
    #[serde(default)]
    pub forward: Option<ForwardTarget>,
    /// The AppArmor profile that it is to get. Empty for none.
    #[serde(default)]
    pub apparmor: String,
    /// Programs that run in it besides its main process: health checks and hooks.
    pub programs: Programs,
    /// What is needed to start it, if it is a standalone container.
    #[serde(default, rename = "plain")]
    pub standalone: Option<Box<StandaloneRecord>>,
    /// True if it runs a command of an image build. It is removed with the build, at the latest when the daemon starts
    /// again.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub of_build: bool,
    /// True if it may run only while the node has a lease.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) leased: bool,
    /// The id of the host on which a task's container was made; 0 if it is not known.
    #[serde(default)]
    pub(crate) host_id: u64,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) quota: Option<crate::containers::model::quota::QuotaGroup>,
    /// Variables of its process that must not reach the disk.
    #[serde(skip)]
    pub(crate) hidden: HiddenVariables,
}

/// Variables in the form `NAME=VALUE`. `Debug` does not show them.
#[derive(Clone, Default, PartialEq)]
pub(crate) struct HiddenVariables(pub(crate) Vec<String>);

impl fmt::Debug for HiddenVariables {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{} variables", self.0.len())
    }
}

impl ContainerInfo {
    /// The task, if it runs one.
    pub fn task_id(&self) -> Option<TaskId> {
        self.task.as_deref().and_then(|text| text.parse().ok())
    }

    /// Whether it has a network namespace of its own, which the engine connects.
    pub(crate) fn has_own_network(&self) -> bool {
        !self.on_host_network && self.network_owner().is_none()
    }

    /// The container whose network namespace it shares, if any.
    pub fn network_owner(&self) -> Option<&str> {
        self.standalone.as_ref().map_or(self.network_of.as_deref(), |standalone| standalone.network.beside())
    }
}

/// One container: its description and its state.
#[derive(Clone, Debug)]
pub struct Container {
    /// Its description.
    pub info: ContainerInfo,
    /// Its current state.
    pub state: Latest<ContainerState>,
    /// Result of its health checks; none before it has run, and without a health check.
    pub health: Latest<Option<Health>>,
    /// What is wrong with its record on disk; none when it could be read.
    pub damage: Option<Arc<Damage>>,
    /// Held while a standalone container is started, cleaned up or removed: only one of these happens at a
    /// time. Holds the time of the last end after which it was cleaned up.
    pub(crate) turn: Arc<tokio::sync::Mutex<Option<u64>>>,
    /// Held while its record is written. Its process may end at any time, whoever has the turn.
    pub(crate) recording: Arc<parking_lot::Mutex<()>>,
    /// Clients waiting to attach to the container's next run.
    pub(crate) waiting: Arc<PendingClients>,
}

impl Container {
    /// A container without health checks or waiting clients.
    pub fn new(info: ContainerInfo, state: ContainerState) -> Self {
        Self {
            info,
            state: Latest::new(state),
            health: Latest::new(None),
            damage: None,
            turn: Arc::default(),
            recording: Arc::default(),
            waiting: Arc::default(),
        }
    }

    /// Its AppArmor profile: the one that it has while it runs, else the one that it is to get. Empty without AppArmor.
    pub fn apparmor_profile(&self) -> String {
        let pid = self.state.read(|state| state.pid.filter(|_| state.phase == Phase::Running));
        shown_profile(pid, &self.info.apparmor)
    }

    /// Whether it mounts a volume, or its volumes are unknown.
    pub(crate) fn may_mount(&self, volume: &str) -> bool {
        self.info.mounts.iter().any(|mount| mount.volume().as_deref() == Some(volume))
            || self.damage.as_ref().is_some_and(|damage| damage.any_volume)
    }

    /// Whether it belongs to a task and has ended, so that it never runs again.
    pub(crate) fn is_spent(&self) -> bool {
        self.info.task.is_some() && self.state.get().phase == Phase::Exited
    }

    /// Its status, as reported to managers.
    pub(crate) fn status(&self) -> ContainerStatus {
        let state = self.state.get();
        ContainerStatus {
            id: self.info.id.clone(),
            pid: state.pid,
            exit_code: state.exit_code,
            oom_killed: state.oom_killed,
            ports: self.info.ports.iter().filter_map(HostPort::config).collect(),
            log_tail: Vec::new(),
            killed_with_host: state.killed_with_host,
            http_port: 0,
            open_ports: Vec::new(),
            monitored_ms: None,
            may_take_over: false,
            fills_new_data: false,
        }
    }

    /// Fails for actions that need the complete record.
    pub(crate) fn refuse_damaged(&self, verb: &str) -> Result<(), EngineError> {
        let Some(damage) = &self.damage else { return Ok(()) };
        let name = &self.info.name;
        Err(EngineError::State(format!(
            "cannot {verb} container {name}: its record cannot be read ({}). Its files are kept; if you do not need them, remove it \
             with \"skep rm {name}\"",
            damage.reason
        )))
    }

    /// Whether it has ended and is about to be started again by itself.
    pub fn waits_for_restart(&self) -> bool {
        let state = self.state.get();
        let restarts = self.info.standalone.as_ref().map(|standalone| &standalone.restarts);
        state.phase == Phase::Exited
            && restarts.is_some_and(|restarts| restarts.wanted(state.exit_code.unwrap_or_default()))
    }
}

/// What is wrong with a container's record.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Damage {
    /// Why it cannot be read.
    pub reason: String,
    /// True if the container's image is unknown, and may be any.
    pub(crate) any_image: bool,
    /// True if the container's volumes are unknown, and may be any.
    pub(crate) any_volume: bool,
}

/// Clients that wait to be attached between the creation of a container's process and its start.
#[derive(Debug, Default)]
pub(crate) struct PendingClients(pub(crate) Mutex<Vec<oneshot::Sender<Attached>>>);

impl PendingClients {}

/// The record of a container as it is on disk.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct StoredContainer {
    pub(crate) info: ContainerInfo,
    /// How it ended; none before that.
    pub(crate) ended: Option<ContainerState>,
}
