//! Handles on macOS, as far as `skep cp` needs them for the user's own files.
//!
//! The kernel cannot keep a path inside a directory, so only `/` is accepted as the root. It has no `O_PATH` either: a
//! handle is a file that is open for reading. Pipes and devices cannot be unpacked.

use std::ffi::{CString, OsStr};
use std::io;
use std::os::fd::{AsFd, BorrowedFd, OwnedFd};

use rustix::fs::{Dev, FileType, Mode, OFlags, getpath, openat};
use rustix::io::{Errno, Result};

/// Opening a pipe must not wait, and opening a terminal must not make it ours.
const HANDLE: OFlags = OFlags::RDONLY.union(OFlags::NONBLOCK).union(OFlags::NOCTTY).union(OFlags::CLOEXEC);

pub(crate) fn resolve(root: BorrowedFd<'_>, path: &OsStr, flags: OFlags) -> Result<OwnedFd> {
    if getpath(root)?.as_bytes() != b"/" {
        return Err(Errno::NOTSUP);
    }
    let path = if path.is_empty() { OsStr::new(".") } else { path };
    match flags.contains(OFlags::NOFOLLOW) {
        true => open_handle(root, path),
        false => openat(root, path, flags | HANDLE, Mode::empty()),
    }
}

pub(crate) fn resolve_without_links(root: BorrowedFd<'_>, path: &OsStr) -> Result<OwnedFd> {
    resolve(root, path, OFlags::DIRECTORY | OFlags::NOFOLLOW_ANY)
}

pub(crate) fn open_handle(dir: impl AsFd, name: impl rustix::path::Arg) -> Result<OwnedFd> {
    match openat(dir, name, HANDLE | OFlags::SYMLINK, Mode::empty()) {
        // A socket cannot be opened. It is never packed, so it counts as missing.
        Err(Errno::OPNOTSUPP) => Err(Errno::NOENT),
        opened => opened,
    }
}

/// Opens what a handle stands for.
pub fn reopen(file: impl AsFd, flags: OFlags) -> Result<OwnedFd> {
    rustix::fs::open(getpath(file)?, flags | OFlags::NOFOLLOW | OFlags::CLOEXEC, Mode::empty())
}

pub(crate) fn path_of(file: impl AsFd) -> Result<CString> {
    getpath(file)
}

pub(crate) fn read_link(link: impl AsFd) -> Result<CString> {
    rustix::fs::readlink(getpath(link)?, Vec::new())
}

/// mknodat(2) exists only since macOS 13.
pub(crate) fn make_node(_: impl AsFd, _: &OsStr, _: FileType, _: Mode, _: Dev) -> Result<()> {
    Err(Errno::NOTSUP)
}

pub(crate) fn set_node_mode(_: impl AsFd, _: &OsStr, _: Mode) -> Result<()> {
    Err(Errno::NOTSUP)
}

/// Only directories can be mount points here, and those are found by their device.
pub(crate) fn is_mount_point(dir: impl AsFd, name: impl rustix::path::Arg) -> bool {
    let inner = rustix::fs::statat(&dir, name, rustix::fs::AtFlags::SYMLINK_NOFOLLOW);
    matches!((rustix::fs::fstat(dir), inner), (Ok(outer), Ok(inner)) if outer.st_dev != inner.st_dev)
}

/// None of the numbers of Linux's file systems applies.
pub(crate) fn file_system(_: impl AsFd) -> io::Result<u64> {
    Ok(0)
}

/// No layer is unpacked here.
pub(crate) fn start_writeback(_: &OwnedFd) {}
