//! What a container's first process does between clone3 and its command.
//!
//! It has all privileges until then, while the image and the volumes may be hostile, and other containers may change a
//! volume at any moment. So it trusts no path in the container:
//!
//! - What it needs itself, it opens before the first of the user's mounts, and keeps open (`standard.rs`).
//! - Everything else is opened inside the root, checked as an open file, and used through that descriptor (`targets.rs`,
//!   `user_files.rs`, `terminal.rs`).
//! - A guard that cannot be applied stops the start.

use std::convert::Infallible;
use std::path::Path;

use rustix::mount::{MountPropagationFlags, UnmountFlags, mount_change, unmount};

use super::channel::{Channel, Report};
use super::finish::{self, Command, Parent};
use super::root::Root;
use super::targets::MountTargets;
use super::terminal::Terminal;
use super::user::Identity;
use super::user_files::UserFiles;
use super::{apparmor, attach, hooks, mounts, neighbours, overlay, paths, standard, sys, terminal, user};
use crate::cgroup::{Group, Hierarchies};
use crate::config::{ContainerConfig, DeviceRule, Network};
use crate::error::StepContext;
use crate::{Failure, FailureKind};

/// Decisions that the keeper made before the child started.
pub(super) struct InitPlan<'a> {
    pub(super) config: &'a ContainerConfig,
    pub(super) group: Group<'a>,
    pub(super) rules: &'a [DeviceRule],
    /// The node's control groups.
    pub(super) hierarchies: &'a Hierarchies,
    pub(super) command: Command<'a>,
}

/// Sets up the container around this process, waits for the start and runs the command.
pub(super) fn run(plan: &InitPlan<'_>, channel: &Channel) -> Result<Infallible, Failure> {
    let config = plan.config;
    let ContainerConfig { network_at, node_cgroups, apparmor, .. } = config;
    let system = FailureKind::System;
    sys::prctl(libc::PR_SET_PDEATHSIG, libc::SIGKILL as libc::c_ulong)
        .step(system, || "parent death signal")?;
    rustix::process::setsid().step(system, || "new session")?;
    rustix::process::umask(rustix::fs::Mode::empty());
    finish::set_oom_score(&config.process, channel);
    if config.neighbours.pid.is_some() {
        // The other container's processes see this one, whose root is still the node's.
        sys::prctl(libc::PR_SET_DUMPABLE, 0).step(system, || "prctl")?;
    }
    if let Some(path) = network_at {
        neighbours::enter_network(path)?;
    }
    neighbours::enter(&config.neighbours)?;
    plan.group.create_v1(&config.resources, plan.rules)?;
    plan.group.apply_fixed(config)?;
    plan.group.join_v1()?;
    if !node_cgroups {
        sys::unshare(libc::CLONE_NEWCGROUP).step(system, || "new cgroup namespace")?;
    }
    let parent = match config.process.init {
        true => Some(Parent::open().step(system, || "opening the program of the first process")?),
        false => None,
    };
    let (root, identity, console) = build_root(plan)?;
    apparmor::enter_at_exec(apparmor.as_deref())?;
    if !config.node_namespaces.uts {
        rustix::system::sethostname(config.hostname.as_bytes()).step(system, || "host name")?;
    }
    if config.network == Network::New {
        sys::loopback_up().step(system, || "bringing up lo")?;
    }
    enter_root(&root).step(system, || "changing the root (pivot_root)")?;
    if let Some(console) = console {
        terminal::take(console, channel).step(system, || "terminal")?;
    }
    channel.send(&Report::Ready, None);
    if !channel.wait_for_go() {
        sys::exit_now(125);
    }
    finish::become_command(&plan.command, root, &identity, parent.as_ref(), channel)
}

/// Mounts and protects the container's files. Also returns its user, and its terminal if it has one.
fn build_root(plan: &InitPlan<'_>) -> Result<(Root, Identity, Option<Terminal>), Failure> {
    let config = plan.config;
    let memory = config.neighbours.ipc.map(neighbours::shared_memory).transpose()?;
    let prepared = mounts::prepare(&config.mounts)?;
    mount_change("/", MountPropagationFlags::PRIVATE | MountPropagationFlags::REC)
        .step(FailureKind::Mount, || "making mounts private")?;
    let root = overlay::mount(&config.rootfs)?;
    mounts::fill_volumes(&prepared, &root)?;
    let standard = standard::mount_all(&root, config, plan.hierarchies)?;

    let targets =
        MountTargets::new(&root, Some(&standard.proc)).step(FailureKind::RootFs, || "root file system")?;
    if let Some(memory) = memory {
        let place = targets.directory(Path::new("/dev/shm"));
        place.and_then(|place| attach::put(&memory, &place)).step(FailureKind::Mount, || "mount /dev/shm")?;
    }
    prepared.iter().try_for_each(|mount| mounts::attach(mount, &targets))?;
    hooks::run(config)?;

    let process = &config.process;
    let identity = user::resolve(UserFiles::new()?, &root, &process.user, &process.additional_groups)?;
    let console = process.terminal.then(|| console(&root, &standard.devpts, &targets));
    let console = console.transpose().step(FailureKind::System, || "terminal")?;
    paths::write_sysctls(&standard.proc, config)?;
    let cwd = finish::working_directory(process);
    root.directory(Path::new(cwd)).step(FailureKind::Config, || format!("working directory {cwd}"))?;
    paths::protect(&root, &standard, &targets, config)?;
    Ok((root, identity, console))
}

fn console(root: &Root, own_devpts: &Root, targets: &MountTargets<'_>) -> std::io::Result<Terminal> {
    // Programs look for their terminal in /dev/pts, which is the node's with `-v /dev:/dev`.
    let mounted = terminal::mounted_devpts(root);
    let console = terminal::open(mounted.as_ref().unwrap_or(own_devpts))?;
    terminal::mount_as_console(&console, targets)?;
    Ok(console)
}

/// Makes `root` the root of this mount namespace and unmounts the node's.
fn enter_root(root: &Root) -> rustix::io::Result<()> {
    rustix::process::fchdir(root)?;
    rustix::process::pivot_root(".", ".")?;
    unmount(".", UnmountFlags::DETACH)?;
    rustix::process::chdir("/")
}
