//! Mounts that a container's configuration asks for: bind mounts, tmpfs and images.

use std::io;
use std::os::fd::OwnedFd;
use std::path::Path;

use rustix::fs::{CWD, Mode, OFlags, openat};
use rustix::mount::{MountAttrFlags, OpenTreeFlags, open_tree};

use super::attach::{new_mount, put};
use super::fill::fill;
use super::root::{Root, is_directory};
use super::targets::MountTargets;
use super::{overlay, sys};
use crate::config::{Bind, Mount, Propagation, Recursion};
use crate::error::StepContext;
use crate::{Failure, FailureKind};

/// A mount that is opened but not yet attached.
pub(super) struct DetachedMount<'a> {
    mount: &'a Mount,
    tree: Option<OwnedFd>,
}

/// Opens all sources in the node's view, before the mount namespace is separated from it, so that shared and
/// slave mounts keep following the node's. Sorted so that parents are attached before children.
pub(super) fn prepare(mounts: &[Mount]) -> Result<Vec<DetachedMount<'_>>, Failure> {
    let mut sorted: Vec<&Mount> = mounts.iter().collect();
    sorted.sort_by_key(|mount| mount.target().components().count());
    sorted.into_iter().map(|mount| Ok(DetachedMount { mount, tree: source(mount)? })).collect()
}

fn source(mount: &Mount) -> Result<Option<OwnedFd>, Failure> {
    let Mount::Bind(bind) = mount else { return Ok(None) };
    match open_source(bind) {
        Ok(tree) => Ok(Some(tree)),
        Err(rustix::io::Errno::NOENT | rustix::io::Errno::NOTDIR) => {
            Err(Failure::new(FailureKind::MountSource, missing(bind)))
        }
        Err(error) => Err(error).step(FailureKind::Mount, || {
            format!("mount {}: source {}", bind.target.display(), bind.source.display())
        }),
    }
}

fn open_source(bind: &Bind) -> rustix::io::Result<OwnedFd> {
    let mut flags = OpenTreeFlags::OPEN_TREE_CLONE | OpenTreeFlags::OPEN_TREE_CLOEXEC;
    if bind.recursion != Recursion::None {
        flags |= OpenTreeFlags::AT_RECURSIVE;
    }
    if bind.within.as_os_str().is_empty() {
        return open_tree(CWD, &bind.source, flags);
    }
    let base = OFlags::PATH | OFlags::DIRECTORY | OFlags::CLOEXEC;
    let base = Root::from_fd(openat(CWD, &bind.source, base, Mode::empty())?);
    open_tree(base.place(&bind.within)?, "", flags | OpenTreeFlags::AT_EMPTY_PATH)
}

/// The error for a missing source, in Docker's words.
fn missing(bind: &Bind) -> String {
    let Bind { source, within, .. } = bind;
    if within.as_os_str().is_empty() {
        let source = source.display();
        return format!("invalid mount config for type \"bind\": bind source path does not exist: {source}");
    }
    format!("invalid mount: there is no {} in {}", within.display(), source.display())
}

/// Fills the new volumes among the mounts. Nothing may be mounted in `root` yet: the copy is made with all privileges, so
/// it must reach only the image's files.
pub(super) fn fill_volumes(prepared: &[DetachedMount<'_>], root: &Root) -> Result<(), Failure> {
    for DetachedMount { mount, tree } in prepared {
        if let (Mount::Bind(Bind { fill: true, target, .. }), Some(tree)) = (mount, tree) {
            fill(root, target, tree).step(FailureKind::Mount, || format!("mount {}", target.display()))?;
        }
    }
    Ok(())
}

/// Attaches a prepared mount; creates its target if it is missing.
pub(super) fn attach(prepared: &DetachedMount<'_>, targets: &MountTargets<'_>) -> Result<(), Failure> {
    let target = prepared.mount.target();
    let what = || format!("mount {}", target.display());
    match (prepared.mount, &prepared.tree) {
        (Mount::Bind(mount), Some(tree)) => bind(tree, targets, mount).step(FailureKind::Mount, what),
        (Mount::Tmpfs { size_bytes, mode, options, .. }, _) => {
            tmpfs(targets, target, (*size_bytes, *mode), options).step(FailureKind::Mount, what)
        }
        (Mount::Image { layers, within, .. }, _) => {
            // The overlay appears on its upper directory, where only this mount namespace sees it.
            overlay::mount(layers)?;
            let files = Bind { readonly: true, within: within.clone(), ..Bind::new(&layers.upper, target) };
            let tree = open_source(&files).step(FailureKind::MountSource, || {
                format!("mount {}: /{} in the image", target.display(), within.display())
            })?;
            bind(&tree, targets, &files).step(FailureKind::Mount, what)
        }
        (Mount::Bind(_), None) => Ok(()),
    }
}

fn bind(tree: &OwnedFd, targets: &MountTargets<'_>, mount: &Bind) -> io::Result<()> {
    let propagation = match mount.propagation {
        Propagation::Private => libc::MS_PRIVATE,
        Propagation::Slave => libc::MS_SLAVE,
        Propagation::Shared => libc::MS_SHARED,
    };
    let recursive = mount.recursion != Recursion::None;
    sys::set_mount(tree, 0, propagation, recursive && mount.propagation_below)?;
    if mount.readonly {
        sys::set_mount(tree, libc::MOUNT_ATTR_RDONLY, 0, mount.recursion == Recursion::ReadOnly)?;
    }
    let target = &mount.target;
    let place = if is_directory(tree)? { targets.directory(target)? } else { targets.file(target)? };
    put(tree, &place)
}

fn tmpfs(
    targets: &MountTargets<'_>,
    target: &Path,
    size_mode: (Option<u64>, Option<u32>),
    options: &[String],
) -> io::Result<()> {
    let (size, mode) = size_mode;
    let mut flags = MountAttrFlags::MOUNT_ATTR_NOSUID
        | MountAttrFlags::MOUNT_ATTR_NODEV
        | MountAttrFlags::MOUNT_ATTR_NOEXEC;
    let mut values = vec![("mode", format!("{:o}", mode.unwrap_or(0o1777)))];
    values.extend(size.map(|bytes| ("size", bytes.to_string())));
    for option in options {
        match option.as_str() {
            "exec" | "noexec" => flags.set(MountAttrFlags::MOUNT_ATTR_NOEXEC, option == "noexec"),
            "suid" | "nosuid" => flags.set(MountAttrFlags::MOUNT_ATTR_NOSUID, option == "nosuid"),
            "dev" | "nodev" => flags.set(MountAttrFlags::MOUNT_ATTR_NODEV, option == "nodev"),
            "rw" | "ro" => flags.set(MountAttrFlags::MOUNT_ATTR_RDONLY, option == "ro"),
            "diratime" | "nodiratime" => {
                flags.set(MountAttrFlags::MOUNT_ATTR_NODIRATIME, option == "nodiratime")
            }
            "noatime" => flags = with_times(flags, MountAttrFlags::MOUNT_ATTR_NOATIME),
            "strictatime" => flags = with_times(flags, MountAttrFlags::MOUNT_ATTR_STRICTATIME),
            "atime" | "relatime" | "nostrictatime" => {
                flags = with_times(flags, MountAttrFlags::MOUNT_ATTR_RELATIME)
            }
            "defaults" | "norelatime" | "private" | "rprivate" => {}
            other => {
                values.push(other.split_once('=').map_or((other, String::new()), |(k, v)| (k, v.into())))
            }
        }
    }
    let values: Vec<(&str, &str)> = values.iter().map(|(key, value)| (*key, value.as_str())).collect();
    let tree = new_mount("tmpfs", flags, &values)?;
    put(&tree, &targets.directory(target)?)
}

/// The ways to keep access times exclude each other.
fn with_times(flags: MountAttrFlags, times: MountAttrFlags) -> MountAttrFlags {
    flags.difference(MountAttrFlags::MOUNT_ATTR__ATIME).union(times)
}
