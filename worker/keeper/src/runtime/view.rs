//! Opens a container's files from outside, for programs that copy them. Unlike the rest of this crate, this runs in
//! the daemon, which has many threads. So a thread of its own enters the mount namespace and ends at once.

use std::fs::{self, File};
use std::io::{self, Read};
use std::os::fd::{AsFd, BorrowedFd, OwnedFd};

use nix::sched::{CloneFlags, setns, unshare};
use rustix::fs::{CWD, Mode, OFlags, open, openat};
use rustix::mount::{MountAttrFlags, MountPropagationFlags, OpenTreeFlags, mount_change, open_tree};

use super::root::Root;
use super::targets::MountTargets;
use super::user_files::UserFiles;
use super::{attach, mounts, overlay, sys, user};
use crate::config::{Mount, RootFs};
use crate::error::StepContext;
use crate::{Failure, FailureKind};

const DIRECTORY: OFlags = OFlags::PATH.union(OFlags::DIRECTORY).union(OFlags::CLOEXEC);

/// The root directory of a container. Resolve paths with `RESOLVE_IN_ROOT`, because the container may have links that
/// lead outside. What is mounted below the root stays there as long as this lives.
#[derive(Debug)]
pub struct FileView {
    root: Root,
    _namespace: OwnedFd,
}

impl FileView {
    /// The files of a running container as its own processes see them. `pid` is its first process, and `group` is part
    /// of the path of its control group. Without `mounts`, it is the root file system alone.
    ///
    /// # Errors
    /// If the container has ended.
    pub fn of_process(pid: u32, group: &str, mounts: bool) -> io::Result<Self> {
        // This descriptor belongs to the process, not to its number, which may get another process at any time.
        let process = open(format!("/proc/{pid}"), DIRECTORY, Mode::empty())?;
        let inside = |name| openat(&process, name, OFlags::RDONLY | OFlags::CLOEXEC, Mode::empty());
        let mut groups = String::new();
        File::from(inside("cgroup")?).read_to_string(&mut groups)?;
        if !groups.contains(group) {
            return Err(io::ErrorKind::NotFound.into());
        }
        let namespace = inside("ns/mnt")?;
        let entered = namespace.try_clone()?;
        let root = apart(move || -> io::Result<OwnedFd> {
            unshare(CloneFlags::CLONE_FS)?;
            setns(&entered, CloneFlags::CLONE_NEWNS)?;
            if mounts {
                return Ok(open("/", DIRECTORY, Mode::empty())?);
            }
            Ok(open_tree(CWD, "/", OpenTreeFlags::OPEN_TREE_CLONE | OpenTreeFlags::OPEN_TREE_CLOEXEC)?)
        });
        Ok(Self { root: Root::from_fd(root??), _namespace: namespace })
    }

    /// The files of a container that does not run. Mounts whose source is gone are left out. The container must not be
    /// started as long as this lives.
    ///
    /// # Errors
    /// If something cannot be mounted.
    pub fn writable(rootfs: &RootFs, mounts: &[Mount]) -> Result<Self, Failure> {
        Self::mounted(rootfs, mounts, false)
    }

    /// The same to read only: what is written is lost, and the container may be started at any time.
    ///
    /// # Errors
    /// If something cannot be mounted.
    pub fn readable(rootfs: &RootFs, mounts: &[Mount]) -> Result<Self, Failure> {
        Self::mounted(rootfs, mounts, true)
    }

    /// The numbers of `user[:group]`, as the container's own files have them.
    ///
    /// # Errors
    /// If there is no such user or group.
    pub fn owner(&self, user: &str) -> Result<(u32, u32), Failure> {
        user::resolve(UserFiles::new()?, &self.root, user, &[]).map(|found| (found.uid, found.gid))
    }

    fn mounted(rootfs: &RootFs, mounts: &[Mount], passing: bool) -> Result<Self, Failure> {
        let there = |mount: &&Mount| matches!(mount, Mount::Bind(bind) if bind.source.exists());
        let (rootfs, mounts) = (rootfs.clone(), mounts.iter().filter(there).cloned().collect::<Vec<_>>());
        let made = apart(move || {
            let (system, kind) = (FailureKind::System, FailureKind::Mount);
            unshare(CloneFlags::CLONE_NEWNS).step(system, || "new mount namespace")?;
            // What the node unmounts goes here, too, but nothing that is mounted here appears on the node.
            mount_change("/", MountPropagationFlags::DOWNSTREAM | MountPropagationFlags::REC)
                .step(kind, || "separating mounts from the node's")?;
            let namespace = File::open("/proc/thread-self/ns/mnt").step(system, || "mount namespace")?;
            let rootfs = if passing { above(rootfs).step(kind, || "layer in memory")? } else { rootfs };
            let prepared = mounts::prepare(&mounts)?;
            let root = overlay::mount(&rootfs)?;
            mounts::fill_volumes(&prepared, &root)?;
            let targets = MountTargets::new(&root, None).step(kind, || "root file system")?;
            prepared.iter().try_for_each(|mount| mounts::attach(mount, &targets))?;
            if rootfs.readonly {
                sys::make_mount_readonly(&root).step(kind, || "read-only root file system")?;
            }
            Ok(Self { root, _namespace: namespace.into() })
        });
        made.step(FailureKind::System, || "thread")?
    }
}

impl AsFd for FileView {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.root.as_fd()
    }
}

/// The same files below a new writable layer in memory. The work directory is a place to mount it that nobody else
/// uses.
fn above(rootfs: RootFs) -> io::Result<RootFs> {
    let RootFs { lower, upper, work, .. } = rootfs;
    let memory = attach::new_mount("tmpfs", MountAttrFlags::empty(), &[("mode", "755")])?;
    attach::put(&memory, &open(&work, DIRECTORY, Mode::empty())?)?;
    let dir = |name: &str| -> io::Result<_> {
        let path = work.join(name);
        fs::create_dir(&path)?;
        Ok(path)
    };
    let lower = std::iter::once(upper).chain(lower).collect();
    Ok(RootFs { lower, upper: dir("upper")?, work: dir("work")?, readonly: false })
}

/// Runs this in a thread of its own, which may change its namespaces.
fn apart<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> io::Result<T> {
    let thread = std::thread::Builder::new().name("files".into()).spawn(work)?;
    thread.join().map_err(|_| io::Error::other("the thread that opens a container's files has failed"))
}
