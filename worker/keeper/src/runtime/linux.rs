//! The container runtime, built on Linux namespaces and control groups.

use std::collections::BTreeMap;
use std::fs::File;
use std::io;
use std::os::fd::{AsFd, AsRawFd, OwnedFd};
use std::os::linux::fs::MetadataExt;
use std::os::unix::fs::FileTypeExt;
use std::sync::{Arc, OnceLock};

use nix::sys::resource::{Resource, getrlimit};

use super::finish::Command;
use super::init::{self, InitPlan};
use super::seccomp::Filters;
use super::traits::{Child, ContainerHandle, Runtime, Stdio};
use super::{Statistics, exec, neighbours, spawn};
use crate::cgroup::{self, Group, Hierarchies};
use crate::config::{
    CapabilitySet, ContainerConfig, DeviceKind, DeviceRule, Network, ProcessConfig, Resources, Seccomp,
};
use crate::error::StepContext;
use crate::open_files::raise_from;
use crate::{Failure, FailureKind};

/// Creates containers with clone3. The process must have a single thread.
#[derive(Debug)]
pub struct LinuxRuntime {
    hierarchies: Hierarchies,
    /// The default profile, compiled for the sets of capabilities that were needed.
    filters: BTreeMap<CapabilitySet, Arc<Filters>>,
    open_files: Option<(u64, u64)>,
}

/// The present use of resources by the container with the control group path `cgroup` (`parent/id`). Any
/// process may call this. Containers that are gone give zeros.
///
/// # Errors
/// If `/proc/self/mountinfo` cannot be read.
pub fn stats(cgroup: &str) -> io::Result<Statistics> {
    Ok(cgroup::statistics(known_hierarchies()?, cgroup))
}

/// Creates a control group whose limits hold for all containers below it together. Any process may call this.
///
/// # Errors
/// If the path is invalid, or the kernel refuses a limit.
pub fn create_shared_group(cgroup: &str, limits: &Resources) -> Result<(), Failure> {
    shared_group(cgroup).step(FailureKind::Limit, || format!("control group {cgroup}"))?.create_shared(limits)
}

/// Removes such a group.
///
/// # Errors
/// If it still has processes.
pub fn remove_shared_group(cgroup: &str) -> io::Result<()> {
    shared_group(cgroup)?.remove()
}

fn shared_group(cgroup: &str) -> io::Result<Group<'_>> {
    match crate::config::is_cgroup_path(cgroup) {
        true => Ok(Group::new(known_hierarchies()?, cgroup)),
        false => Err(io::ErrorKind::InvalidInput.into()),
    }
}

fn known_hierarchies() -> io::Result<&'static Hierarchies> {
    /// The hierarchies stay as they are while the node runs.
    static HIERARCHIES: OnceLock<Hierarchies> = OnceLock::new();
    let known = match HIERARCHIES.get() {
        Some(known) => known,
        None => {
            let found = Hierarchies::detect()?;
            HIERARCHIES.get_or_init(|| found)
        }
    };
    Ok(known)
}

/// The cgroup controllers that this node lacks, by their names in version 2. Limits that need them have no effect.
#[must_use]
pub fn missing_controllers() -> Vec<&'static str> {
    Hierarchies::detect().map(|found| found.missing()).unwrap_or_default()
}

impl LinuxRuntime {
    /// Detects the node's control groups, and raises this process's limit of open files to the highest
    /// allowed value.
    ///
    /// # Errors
    /// If `/proc/self/mountinfo` cannot be read.
    pub fn new() -> io::Result<Self> {
        let open_files = getrlimit(Resource::RLIMIT_NOFILE).ok();
        if let Some((_, hard)) = open_files {
            // If this fails, the keeper works with the lower limit as long as it can.
            let _ = raise_from(hard);
        }
        Ok(Self { hierarchies: Hierarchies::detect()?, filters: BTreeMap::new(), open_files })
    }

    /// The limit on open files that containers get, as (soft, hard).
    pub(crate) fn open_files(&self) -> Option<(u64, u64)> {
        self.open_files
    }

    /// Sets the limit on open files that containers get.
    pub(crate) fn set_open_files(&mut self, limit: Option<(u64, u64)>) {
        self.open_files = limit;
    }

    /// The node's control groups.
    pub(crate) fn hierarchies(&self) -> &Hierarchies {
        &self.hierarchies
    }

    fn compile(&mut self, seccomp: &Seccomp, set: CapabilitySet) -> Result<Option<Arc<Filters>>, Failure> {
        if let (Seccomp::Default, Some(known)) = (seccomp, self.filters.get(&set)) {
            return Ok(Some(Arc::clone(known)));
        }
        match seccomp {
            Seccomp::Unconfined => Ok(None),
            Seccomp::Profile(profile) => Ok(Some(Arc::new(Filters::of(profile, set)?))),
            Seccomp::Default => {
                let filters = Arc::new(Filters::compile(set)?);
                self.filters.insert(set, Arc::clone(&filters));
                Ok(Some(filters))
            }
        }
    }
}

impl Runtime for LinuxRuntime {
    fn create(&mut self, config: &ContainerConfig, stdio: Stdio) -> Result<Child, Failure> {
        config.check()?;
        let capabilities = CapabilitySet::resolve(&config.process.capabilities)?;
        let filters = self.compile(&config.seccomp, capabilities)?;
        let rules = device_rules(config)?;
        let path = ContainerHandle::of(config).cgroup;
        let group = Group::new(&self.hierarchies, &path);
        let directory = group.create_unified(&config.resources, &rules)?;
        let plan = InitPlan {
            config,
            group,
            rules: &rules,
            hierarchies: &self.hierarchies,
            command: Command {
                process: &config.process,
                hostname: &config.hostname,
                capabilities,
                filters: filters.as_deref(),
                open_files: self.open_files,
            },
        };
        let (shared, beside) = (config.node_namespaces, config.neighbours);
        let own = [
            (!shared.pid && beside.pid.is_none(), libc::CLONE_NEWPID),
            (!shared.uts, libc::CLONE_NEWUTS),
            (!shared.ipc && beside.ipc.is_none(), libc::CLONE_NEWIPC),
            (config.network == Network::New && config.network_at.is_none(), libc::CLONE_NEWNET),
        ];
        let flags =
            own.iter().filter(|(new, _)| *new).fold(libc::CLONE_NEWNS, |flags, (_, flag)| flags | flag);
        let directory = directory.as_ref().map(AsFd::as_fd);
        let start = || spawn::spawn(flags, directory, &stdio, None, |channel| init::run(&plan, channel));
        match beside.pid {
            Some(pid) => neighbours::among_processes_of(pid, start),
            None => start(),
        }
    }

    fn start(&mut self, child: &Child) -> Result<(), Failure> {
        child.channel.go().step(FailureKind::WrongState, || "starting: the container's process is gone")
    }

    fn exec(
        &mut self,
        handle: &ContainerHandle,
        init: &OwnedFd,
        process: &ProcessConfig,
        stdio: Stdio,
    ) -> Result<Child, Failure> {
        if process.args.first().is_none_or(String::is_empty) {
            return Err(Failure::new(FailureKind::Config, "no command given"));
        }
        let capabilities = CapabilitySet::resolve(&process.capabilities)?;
        let filters = self.compile(&handle.seccomp, capabilities)?;
        let command = Command {
            process,
            hostname: &handle.hostname,
            capabilities,
            filters: filters.as_deref(),
            open_files: self.open_files,
        };
        let group = Group::new(&self.hierarchies, &handle.cgroup);
        let start = |directory: Option<File>| {
            let directory = directory.as_ref().map(AsFd::as_fd);
            spawn::spawn(0, directory, &stdio, Some(init.as_fd()), |channel| {
                exec::run(group, &command, handle.apparmor.as_deref(), channel)
            })
        };
        // A version 2 group that passes controllers to groups below it takes no process. Containers with systemd
        // make theirs such a group.
        start(group.open_unified()).or_else(|failure| match group.open_unified_of(init.as_fd()) {
            Some(inner) => start(Some(inner)),
            None => Err(failure),
        })
    }

    fn kill(
        &mut self,
        handle: &ContainerHandle,
        init: &OwnedFd,
        signal: i32,
        all: bool,
    ) -> Result<(), Failure> {
        let group = Group::new(&self.hierarchies, &handle.cgroup);
        match (all, signal) {
            (true, libc::SIGKILL) => {
                group.kill();
                Ok(())
            }
            (true, signal) => {
                group.signal(signal);
                Ok(())
            }
            (false, signal) => {
                send_signal(init, signal).step(FailureKind::System, || format!("sending signal {signal}"))?;
                if signal == libc::SIGKILL {
                    // A frozen process dies only after it is resumed.
                    let _ = group.freeze(false);
                }
                Ok(())
            }
        }
    }

    fn pause(&mut self, handle: &ContainerHandle) -> Result<(), Failure> {
        Group::new(&self.hierarchies, &handle.cgroup).freeze(true)
    }

    fn resume(&mut self, handle: &ContainerHandle) -> Result<(), Failure> {
        Group::new(&self.hierarchies, &handle.cgroup).freeze(false)
    }

    fn update(&mut self, handle: &mut ContainerHandle, resources: &Resources) -> Result<(), Failure> {
        Group::new(&self.hierarchies, &handle.cgroup).update(&handle.resources, resources)?;
        handle.resources = handle.resources.updated(resources);
        Ok(())
    }

    fn delete(&mut self, handle: &ContainerHandle) -> io::Result<()> {
        let group = Group::new(&self.hierarchies, &handle.cgroup);
        if group.kill() {
            return Err(io::ErrorKind::ResourceBusy.into());
        }
        group.remove()
    }

    fn oom_killed(&self, handle: &ContainerHandle) -> bool {
        Group::new(&self.hierarchies, &handle.cgroup).oom_kills() > 0
    }
}

#[expect(unsafe_code, reason = "real-time signals have no name in rustix or nix")]
fn send_signal(pidfd: &OwnedFd, signal: i32) -> io::Result<()> {
    let null = std::ptr::null::<libc::siginfo_t>();
    // SAFETY: no information is passed; the other arguments are numbers.
    let answer = unsafe { libc::syscall(libc::SYS_pidfd_send_signal, pidfd.as_raw_fd(), signal, null, 0) };
    if answer < 0 { Err(io::Error::last_os_error()) } else { Ok(()) }
}

/// The requested rules, and those for the container's own device nodes.
fn device_rules(config: &ContainerConfig) -> Result<Vec<DeviceRule>, Failure> {
    let mut rules = config.resources.device_rules.clone();
    for device in &config.devices {
        let what = || format!("device {}", device.host_path.display());
        let metadata = std::fs::metadata(&device.host_path).step(FailureKind::MountSource, what)?;
        let kind = match metadata.file_type() {
            t if t.is_char_device() => DeviceKind::Char,
            t if t.is_block_device() => DeviceKind::Block,
            _ => return Err(Failure::new(FailureKind::Config, format!("{} is not a device", what()))),
        };
        let (major, minor) = (Some(libc::major(metadata.st_rdev())), Some(libc::minor(metadata.st_rdev())));
        rules.push(DeviceRule { kind, major, minor, access: device.access.clone() });
    }
    Ok(rules)
}
