//! Opens the places where something is mounted, and checks them where they resolve. The text of a path says nothing,
//! because the image or a volume may have a symbolic link at any part of it.

use std::io;
use std::os::fd::{AsFd, OwnedFd};
use std::path::Path;

use rustix::fs::{AtFlags, StatxFlags, statx};

use super::root::Root;

/// The mount targets of one container.
pub(super) struct MountTargets<'a> {
    root: &'a Root,
    root_position: Position,
    /// The id of the mount at `/proc`. The node's procfs, which an admin may have mounted elsewhere, has another.
    proc_mount: Option<u64>,
}

/// Where a file is in the tree of mounts.
#[derive(PartialEq, Eq)]
struct Position {
    mount: u64,
    device: (u32, u32),
    inode: u64,
}

impl<'a> MountTargets<'a> {
    /// `proc` is the container's procfs, if it has one.
    pub(super) fn new(root: &'a Root, proc: Option<&Root>) -> io::Result<Self> {
        let proc_mount = proc.map(Position::of).transpose()?.map(|proc| proc.mount);
        Ok(Self { root, root_position: Position::of(root)?, proc_mount })
    }

    /// The target for a directory, which is created if it is missing.
    pub(super) fn directory(&self, path: &Path) -> io::Result<OwnedFd> {
        self.checked(self.root.directory(path)?)
    }

    /// The target for a file, which is created if it is missing.
    pub(super) fn file(&self, path: &Path) -> io::Result<OwnedFd> {
        self.checked(self.root.file(path)?)
    }

    /// Refuses a place at which a mount would get around the container's guards.
    pub(super) fn checked(&self, place: OwnedFd) -> io::Result<OwnedFd> {
        let position = Position::of(&place)?;
        if position == self.root_position {
            return Err(io::Error::other("the target leads to the root itself"));
        }
        if Some(position.mount) == self.proc_mount {
            return Err(io::Error::other(
                "a symbolic link leads the target into /proc, where nothing may be mounted",
            ));
        }
        Ok(place)
    }
}

impl Position {
    fn of(file: impl AsFd) -> io::Result<Self> {
        let found = statx(file, "", AtFlags::EMPTY_PATH, StatxFlags::INO | StatxFlags::MNT_ID)?;
        if found.stx_mask & StatxFlags::MNT_ID.bits() == 0 {
            return Err(io::Error::other("the kernel does not tell the ids of mounts (statx)"));
        }
        let device = (found.stx_dev_major, found.stx_dev_minor);
        Ok(Self { mount: found.stx_mnt_id, device, inode: found.stx_ino })
    }
}
