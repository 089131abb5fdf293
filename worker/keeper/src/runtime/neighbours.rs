//! Puts a container into namespaces of another one.

use std::fs::File;
use std::io;
use std::os::fd::OwnedFd;
use std::path::Path;
use std::time::Duration;

use rustix::fs::OFlags;

use super::attach::bind_of;
use super::root::Root;
use super::sys;
use crate::Failure;
use crate::FailureKind;
use crate::config::Neighbours;
use crate::error::StepContext;

/// Pause between attempts to return to the own namespace.
const PAUSE: Duration = Duration::from_millis(10);

fn namespace(pid: i32, kind: &str) -> io::Result<File> {
    File::open(format!("/proc/{pid}/ns/{kind}"))
}

/// Enters the network namespace that the engine has made for this container.
pub(super) fn enter_network(path: &Path) -> Result<(), Failure> {
    let entered = File::open(path).and_then(|namespace| sys::enter(namespace, libc::CLONE_NEWNET));
    entered.step(FailureKind::System, || "entering the container's network")
}

/// Enters the network and the IPC namespace of other containers.
pub(super) fn enter(neighbours: &Neighbours) -> Result<(), Failure> {
    let enter = |pid: Option<i32>, kind: &str, flag, what: &str| {
        let Some(pid) = pid else { return Ok(()) };
        let entered = namespace(pid, kind).and_then(|namespace| sys::enter(namespace, flag));
        entered.step(FailureKind::WrongState, || {
            format!("entering the {what} of another container (does it run?)")
        })
    };
    enter(neighbours.network, "net", libc::CLONE_NEWNET, "network")?;
    enter(neighbours.ipc, "ipc", libc::CLONE_NEWIPC, "shared memory")
}

/// Starts a process in the PID namespace of another container. The kernel lets only new processes enter one, so this
/// one chooses it for its next child.
pub(super) fn among_processes_of<T>(
    pid: i32,
    start: impl FnOnce() -> Result<T, Failure>,
) -> Result<T, Failure> {
    let what = || "entering the processes of another container (does it run?)";
    let own = File::open("/proc/self/ns/pid").step(FailureKind::System, what)?;
    let other = namespace(pid, "pid").and_then(|namespace| sys::enter(namespace, libc::CLONE_NEWPID));
    other.step(FailureKind::WrongState, what)?;
    let started = start();
    // Later containers must not get there. This fails only while the kernel has no memory.
    while sys::enter(&own, libc::CLONE_NEWPID).is_err() {
        std::thread::sleep(PAUSE);
    }
    // A process that ends has left its other namespaces already, and the kernel starts nothing beside it.
    let has_ended = || namespace(pid, "net").is_err();
    started.map_err(|error| match has_ended() {
        true => Failure::new(FailureKind::WrongState, "the container whose processes it shares has ended"),
        false => error,
    })
}

/// The `/dev/shm` of another container, not attached yet.
pub(super) fn shared_memory(pid: i32) -> Result<OwnedFd, Failure> {
    let open = || -> io::Result<OwnedFd> {
        let (own, other) = (File::open("/proc/self/ns/mnt")?, namespace(pid, "mnt")?);
        // The kernel copies only mounts of the namespace that the caller is in.
        sys::enter(other, libc::CLONE_NEWNS)?;
        // A link could lead to its /proc, which would come without the masks.
        let place = Root::current()?.open_without_links("/dev/shm", OFlags::PATH | OFlags::DIRECTORY)?;
        let tree = bind_of(&place)?;
        sys::enter(own, libc::CLONE_NEWNS)?;
        Ok(tree)
    };
    open().step(FailureKind::WrongState, || "opening /dev/shm of another container (does it run?)")
}
