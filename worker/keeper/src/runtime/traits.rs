//! The interface between the keeper and the code that creates containers.

use std::fmt::Debug;
use std::io;
use std::os::fd::OwnedFd;

use serde::{Deserialize, Serialize};

use super::Channel;
use crate::Failure;
use crate::config::{ContainerConfig, ProcessConfig, Resources, Seccomp};

/// The part of a container's configuration that is needed to act on it later.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ContainerHandle {
    /// Path of its control groups below each hierarchy's root.
    pub cgroup: String,
    /// System call filter for processes run in it.
    pub seccomp: Seccomp,
    /// Its present limits.
    pub resources: Resources,
    /// Host name, for the environment.
    pub hostname: String,
    /// The AppArmor profile for processes run in it. An upgrade passes it on separately.
    #[serde(skip)]
    pub apparmor: Option<String>,
}

impl ContainerHandle {
    /// The handle of a container with this configuration.
    #[must_use]
    pub fn of(config: &ContainerConfig) -> Self {
        Self {
            cgroup: format!("{}/{}", config.cgroup_parent, config.id),
            seccomp: config.seccomp.clone(),
            resources: config.resources.clone(),
            hostname: config.hostname.clone(),
            apparmor: config.apparmor.clone(),
        }
    }
}

/// The three standard descriptors of a new process.
#[derive(Debug)]
pub struct Stdio {
    /// Standard input.
    pub stdin: OwnedFd,
    /// Standard output.
    pub stdout: OwnedFd,
    /// Standard error.
    pub stderr: OwnedFd,
}

/// A process that is preparing to run its command.
#[derive(Debug)]
pub struct Child {
    /// Process id on the node. For exec: that of the intermediate process, which ends at once and reports the
    /// real one.
    pub pid: i32,
    /// Carries its progress reports; closes when the command starts.
    pub(crate) channel: Channel,
    /// Handle that always refers to this process, even if its number is reused.
    pub pidfd: OwnedFd,
}

/// Creates and controls containers. No method waits for a container's own work: `create` and `exec` return
/// while the child is still preparing; it reports through its channel.
pub trait Runtime: Debug {
    /// Starts to create a container. The child stops just before its command and waits for
    /// [`Runtime::start`].
    ///
    /// # Errors
    /// Errors found before the child runs; later ones are reported through its channel.
    fn create(&mut self, config: &ContainerConfig, stdio: Stdio) -> Result<Child, Failure>;

    /// Lets a created container run its command.
    ///
    /// # Errors
    /// If its process is gone.
    fn start(&mut self, child: &Child) -> Result<(), Failure>;

    /// Starts another process in the container whose first process is `init`.
    ///
    /// # Errors
    /// As for [`Runtime::create`].
    fn exec(
        &mut self,
        handle: &ContainerHandle,
        init: &OwnedFd,
        process: &ProcessConfig,
        stdio: Stdio,
    ) -> Result<Child, Failure>;

    /// Sends a signal to the first process, or with `all` to every process of the container.
    ///
    /// # Errors
    /// If the signal does not exist or the process is gone.
    fn kill(
        &mut self,
        handle: &ContainerHandle,
        init: &OwnedFd,
        signal: i32,
        all: bool,
    ) -> Result<(), Failure>;

    /// Freezes all processes.
    ///
    /// # Errors
    /// If the node lacks the controller for it.
    fn pause(&mut self, handle: &ContainerHandle) -> Result<(), Failure>;

    /// Resumes paused processes.
    ///
    /// # Errors
    /// As for [`Runtime::pause`].
    fn resume(&mut self, handle: &ContainerHandle) -> Result<(), Failure>;

    /// Changes limits; `handle` contains the old ones and receives the new ones.
    ///
    /// # Errors
    /// If the kernel refuses a limit; those written before it stay changed.
    fn update(&mut self, handle: &mut ContainerHandle, resources: &Resources) -> Result<(), Failure>;

    /// Kills the container's remaining processes and removes its control groups. Returns `ResourceBusy` while
    /// processes are still ending: call it again.
    ///
    /// # Errors
    /// The kernel's error for the removal of the groups.
    fn delete(&mut self, handle: &ContainerHandle) -> io::Result<()>;

    /// Whether the kernel killed one of the container's processes because memory ran out.
    fn oom_killed(&self, handle: &ContainerHandle) -> bool;
}
