//! Creates a process's terminal in the container's own devpts.

use std::io;
use std::os::fd::{AsFd, OwnedFd};
use std::path::Path;

use nix::sys::statfs::{DEVPTS_SUPER_MAGIC, fstatfs};
use rustix::fs::OFlags;

use super::attach::{bind_of, put};
use super::channel::{Channel, Report};
use super::root::Root;
use super::sys;
use super::targets::MountTargets;

/// Both sides of a terminal.
pub(super) struct Terminal {
    keeper: OwnedFd,
    process: OwnedFd,
}

/// The devpts that the container sees: its own, or the node's if an admin has mounted that. Whatever a volume has in its
/// place is refused.
pub(super) fn mounted_devpts(root: &Root) -> io::Result<Root> {
    match root.open_without_links("/dev/pts", OFlags::PATH | OFlags::DIRECTORY) {
        Ok(directory) if fstatfs(&directory)?.filesystem_type() == DEVPTS_SUPER_MAGIC => {
            Ok(Root::from_fd(directory))
        }
        _ => Err(io::Error::other("/dev/pts is not a devpts file system: remove the mount that hides it")),
    }
}

/// Creates a terminal.
pub(super) fn open(devpts: &Root) -> io::Result<Terminal> {
    let keeper = devpts.open_on_this_mount("ptmx", OFlags::RDWR | OFlags::NOCTTY)?;
    let process = sys::terminal_peer(&keeper)?;
    Ok(Terminal { keeper, process })
}

/// Mounts it at `/dev/console`.
pub(super) fn mount_as_console(terminal: &Terminal, targets: &MountTargets<'_>) -> io::Result<()> {
    put(&bind_of(&terminal.process)?, &targets.file(Path::new("/dev/console"))?)
}

/// Makes it the session's controlling terminal and its standard streams, and sends the keeper its side.
pub(super) fn take(terminal: Terminal, channel: &Channel) -> io::Result<()> {
    sys::set_controlling_terminal(&terminal.process)?;
    sys::replace_stdio(&terminal.process)?;
    channel.send(&Report::Terminal, Some(terminal.keeper.as_fd()));
    Ok(())
}
