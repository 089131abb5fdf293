//! Handles on Linux.

use std::ffi::{CString, OsStr};
use std::io;
use std::os::fd::{AsFd, AsRawFd, BorrowedFd, OwnedFd};

use rustix::fs::{Dev, FileType, Mode, OFlags, ResolveFlags, fstatfs, mknodat, openat, openat2, readlinkat};
use rustix::io::{Errno, Result};

/// The kernel gives up resolving a path if anything is renamed meanwhile. This is the number of attempts.
const RESOLVE_TRIES: usize = 1000;

/// Opens a path as a handle, as if `root` were `/`. An empty path means the root.
pub(crate) fn resolve(root: BorrowedFd<'_>, path: &OsStr, flags: OFlags) -> Result<OwnedFd> {
    open_inside(root, path, flags, ResolveFlags::NO_MAGICLINKS)
}

/// The same for a directory whose path has no symbolic link.
pub(crate) fn resolve_without_links(root: BorrowedFd<'_>, path: &OsStr) -> Result<OwnedFd> {
    open_inside(root, path, OFlags::DIRECTORY, ResolveFlags::NO_SYMLINKS)
}

fn open_inside(root: BorrowedFd<'_>, path: &OsStr, flags: OFlags, links: ResolveFlags) -> Result<OwnedFd> {
    let path = if path.is_empty() { OsStr::new(".") } else { path };
    let flags = flags | OFlags::PATH | OFlags::CLOEXEC;
    let inside = ResolveFlags::IN_ROOT | links;
    for _ in 0..RESOLVE_TRIES {
        match openat2(root, path, flags, Mode::empty(), inside) {
            Err(Errno::AGAIN | Errno::INTR) => {}
            resolved => return resolved,
        }
    }
    Err(Errno::AGAIN)
}

/// Opens a name in a directory as a handle. A symbolic link is not followed.
pub(crate) fn open_handle(dir: impl AsFd, name: impl rustix::path::Arg) -> Result<OwnedFd> {
    openat(dir, name, OFlags::PATH | OFlags::NOFOLLOW | OFlags::CLOEXEC, Mode::empty())
}

/// Opens what a handle stands for.
pub fn reopen(file: impl AsFd, flags: OFlags) -> Result<OwnedFd> {
    rustix::fs::open(link_in_proc(&file), flags | OFlags::CLOEXEC, Mode::empty())
}

/// The kernel's path of a descriptor.
pub(crate) fn path_of(file: impl AsFd) -> Result<CString> {
    rustix::fs::readlink(link_in_proc(&file), Vec::new())
}

fn link_in_proc(file: impl AsFd) -> String {
    format!("/proc/self/fd/{}", file.as_fd().as_raw_fd())
}

/// The text of the symbolic link that a handle stands for.
pub(crate) fn read_link(link: impl AsFd) -> Result<CString> {
    readlinkat(link, "", Vec::new())
}

/// Creates a pipe or device.
pub(crate) fn make_node(dir: impl AsFd, name: &OsStr, kind: FileType, mode: Mode, device: Dev) -> Result<()> {
    mknodat(dir, name, kind, mode, device)
}

/// Sets the mode of a pipe or device. chmod(2) would follow a link that a container has put in its place, on the node.
pub(crate) fn set_node_mode(dir: impl AsFd, name: &OsStr, mode: Mode) -> Result<()> {
    let node = open_handle(dir, name)?;
    match FileType::from_raw_mode(rustix::fs::fstat(&node)?.st_mode) {
        FileType::Fifo | FileType::CharacterDevice | FileType::BlockDevice => {
            rustix::fs::chmod(link_in_proc(&node), mode)
        }
        _ => Err(Errno::EXIST),
    }
}

/// Whether the way to this name crosses a mount (openat2(2)). Removing a mount point fails only in the mount's own
/// namespace; from outside, it succeeds and detaches the mount (mount_namespaces(7)).
pub(crate) fn is_mount_point(dir: impl AsFd, name: impl rustix::path::Arg) -> bool {
    let flags = OFlags::PATH | OFlags::NOFOLLOW | OFlags::CLOEXEC;
    matches!(openat2(dir, name, flags, Mode::empty(), ResolveFlags::NO_XDEV), Err(Errno::XDEV))
}

/// The number of a file's file system.
pub(crate) fn file_system(file: impl AsFd) -> io::Result<u64> {
    Ok(u64::try_from(fstatfs(file)?.f_type).unwrap_or_default())
}

/// Has the kernel begin to write a file that was just filled. Its pages are dirty, so they stay in the cache despite the advice.
pub(crate) fn start_writeback(file: &OwnedFd) {
    // The caller's sync reports errors.
    let _ = rustix::fs::fadvise(file, 0, None, rustix::fs::Advice::DontNeed);
}

#[cfg(test)]
mod tests {
    use std::fs::File;
    use std::os::unix::fs::{MetadataExt, symlink};

    use super::*;

    #[test]
    fn a_mode_is_not_set_through_a_link() {
        let home = tempfile::tempdir().unwrap();
        let dir = File::open(home.path()).unwrap();
        make_node(&dir, "marker".as_ref(), FileType::Fifo, Mode::RUSR, 0).unwrap();
        symlink("marker", home.path().join("link")).unwrap();
        set_node_mode(&dir, "marker".as_ref(), Mode::RWXU).unwrap();
        assert!(set_node_mode(&dir, "link".as_ref(), Mode::empty()).is_err());
        assert_eq!(home.path().join("marker").metadata().unwrap().mode() & 0o777, 0o700);
    }
}
