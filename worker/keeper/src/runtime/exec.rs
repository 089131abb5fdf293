//! Starts another process in a running container. An intermediate process joins the container's groups and
//! namespaces and creates the one that runs the command: only a new child can enter a pid namespace.

use std::convert::Infallible;

use super::channel::{Channel, Report};
use super::finish::{self, Command};
use super::root::Root;
use super::spawn::{self, EXTRA};
use super::sys::{self, Forked};
use super::user::Identity;
use super::user_files::UserFiles;
use super::{apparmor, terminal, user};
use crate::cgroup::Group;
use crate::error::StepContext;
use crate::{Failure, FailureKind};

/// Joins the container given by the descriptor [`EXTRA`] and starts the command there.
pub(super) fn run(
    group: Group<'_>,
    command: &Command<'_>,
    profile: Option<&str>,
    channel: &Channel,
) -> Result<Infallible, Failure> {
    let system = FailureKind::System;
    finish::set_oom_score(command.process, channel);
    apparmor::enter_at_exec(profile)?;
    group.join_v1()?;
    // Until exec, processes in the container must not be able to inspect this one, which comes from outside.
    sys::prctl(libc::PR_SET_DUMPABLE, 0).step(system, || "prctl")?;
    let user_files = UserFiles::new()?;
    let namespaces = libc::CLONE_NEWNS
        | libc::CLONE_NEWPID
        | libc::CLONE_NEWUTS
        | libc::CLONE_NEWIPC
        | libc::CLONE_NEWNET
        | libc::CLONE_NEWCGROUP;
    sys::enter(sys::arranged(EXTRA), namespaces)
        .step(FailureKind::WrongState, || "entering the container (is it running?)")?;
    let root = Root::current().step(system, || "opening the root")?;
    let identity =
        user::resolve(user_files, &root, &command.process.user, &command.process.additional_groups)?;
    match sys::clone3(libc::CLONE_PARENT, None).step(system, || "starting a process (clone3)")? {
        Forked::Parent(pid, _) => {
            channel.send(&Report::Process(pid), None);
            sys::exit_now(0)
        }
        Forked::Child => spawn::run(channel, |channel| inside(command, root, &identity, channel)),
    }
}

fn inside(
    command: &Command<'_>,
    root: Root,
    identity: &Identity,
    channel: &Channel,
) -> Result<Infallible, Failure> {
    let system = FailureKind::System;
    sys::prctl(libc::PR_SET_PDEATHSIG, libc::SIGKILL as libc::c_ulong)
        .step(system, || "parent death signal")?;
    rustix::process::setsid().step(system, || "new session")?;
    if command.process.terminal {
        let opened = terminal::mounted_devpts(&root).and_then(|devpts| terminal::open(&devpts));
        opened.and_then(|console| terminal::take(console, channel)).step(system, || "terminal")?;
    }
    finish::become_command(command, root, identity, None, channel)
}
