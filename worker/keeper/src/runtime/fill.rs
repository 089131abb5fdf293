//! Fills a new volume with the image's files at the place where the volume is mounted.
//!
//! A crash or a power cut must not leave half the files, because a volume that is not empty is never filled again. So
//! they are copied to the directory [`COPYING`] in the volume, which is renamed to [`COPIED`] once they are on disk.
//! From there they move to their places. The next container discards the first directory, or finishes the second.

use std::ffi::CStr;
use std::fs::File;
use std::io;
use std::os::fd::{AsFd, OwnedFd};
use std::path::Path;

use rustix::fs::{
    AtFlags, FileType, FlockOperation, Gid, Mode, OFlags, Stat, Timespec, Timestamps, Uid, chownat, fchmod,
    flock, fstat, fsync, futimens, linkat, mkdirat, mknodat, openat, readlinkat, renameat, statat, symlinkat,
    syncfs, utimensat,
};
use rustix::io::Errno;
use skep_files::{Cursor, SELINUX_LABEL, Walk, WalkEvent, Xattrs};

use super::root::Root;

/// The directory with files that may be incomplete.
const COPYING: &str = ".skep-copying";
/// The directory with complete files that are not in their places yet.
const COPIED: &str = ".skep-copied";
/// The directory in [`COPYING`] through which files with several names are found again. Paths would not do, because
/// they can be longer than the kernel takes.
const LINKED: &str = ".skep-linked";

/// Copies what is at `target` in `root` to the directory `tree`, if that is empty. A lock makes other
/// containers that want to fill the same volume wait.
pub(super) fn fill(root: &Root, target: &Path, tree: &OwnedFd) -> io::Result<()> {
    let to = match directory(tree, ".") {
        Err(Errno::NOTDIR) => return Ok(()),
        answer => answer?,
    };
    flock(&to, FlockOperation::LockExclusive)?;
    if directory(&to, COPYING).is_ok() {
        skep_files::remove_at(&to, COPYING)?;
    }
    if let Ok(copied) = directory(&to, COPIED) {
        return move_up(&copied, &to);
    }
    let from = match root.open(target, OFlags::RDONLY | OFlags::DIRECTORY) {
        Err(Errno::NOENT | Errno::NOTDIR) => return Ok(()),
        answer => answer?,
    };
    if skep_files::names(&to)?.next().is_some() {
        return Ok(());
    }
    if skep_files::names(&from)?.next().is_some() {
        // The error of the copy says more than one of the cleanup.
        copy_aside(&from, &to).inspect_err(|_| drop(skep_files::remove_at(&to, COPYING)))?;
        move_up(&directory(&to, COPIED)?, &to)?;
    }
    like(&from, &to)
}

/// Copies everything to [`COPIED`], and returns when it is on disk.
fn copy_aside(from: &OwnedFd, to: &OwnedFd) -> io::Result<()> {
    mkdirat(to, COPYING, Mode::RWXU)?;
    let copying = directory(to, COPYING)?;
    mkdirat(&copying, LINKED, Mode::RWXU)?;
    let linked = directory(&copying, LINKED)?;
    copy_tree(Walk::new(Cursor::open(from, ".")?)?, Cursor::open(to, COPYING)?, &linked)?;
    skep_files::remove_at(&copying, LINKED)?;
    like(from, to)?;
    syncfs(to)?;
    renameat(to, COPYING, to, COPIED)?;
    Ok(fsync(to)?)
}

/// Moves the copies to their places. What a container has put there meanwhile stays.
fn move_up(copied: &OwnedFd, to: &OwnedFd) -> io::Result<()> {
    for name in skep_files::names(copied)?.collect::<io::Result<Vec<_>>>()? {
        if matches!(statat(to, &name, AtFlags::SYMLINK_NOFOLLOW), Err(Errno::NOENT)) {
            renameat(copied, &name, to, &name)?;
        }
    }
    skep_files::remove_at(to, COPIED)?;
    Ok(fsync(to)?)
}

fn copy_tree(mut from: Walk, mut to: Cursor, linked: &OwnedFd) -> io::Result<()> {
    while let Some(step) = from.step()? {
        match step {
            WalkEvent::File(name) => copy_or_link(from.here(), &to, &name, linked)?,
            WalkEvent::Entered(name) => {
                mkdirat(&to, &name, Mode::RWXU)?;
                to.enter(&name)?;
            }
            WalkEvent::Left(name) => {
                like(directory(from.here(), &name)?, &to)?;
                to.leave()?;
            }
        }
    }
    Ok(())
}

/// Copies anything but a directory. Hard links to the same file stay links to one copy.
fn copy_or_link(from: &Cursor, to: &Cursor, name: &CStr, linked: &OwnedFd) -> io::Result<()> {
    let found = statat(from, name, AtFlags::SYMLINK_NOFOLLOW)?;
    if found.st_nlink < 2 {
        return copy_entry(from, to, name, &found);
    }
    let key = format!("{}-{}", found.st_dev, found.st_ino);
    if linkat(linked, &key, to, name, AtFlags::empty()).is_err() {
        copy_entry(from, to, name, &found)?;
        // A file system without hard links gets copies.
        let _ = linkat(to, name, linked, &key, AtFlags::empty());
    }
    Ok(())
}

fn copy_entry(from: &Cursor, to: &Cursor, name: &CStr, found: &Stat) -> io::Result<()> {
    match FileType::from_raw_mode(found.st_mode) {
        FileType::RegularFile => copy_file(from, to, name),
        FileType::Symlink => {
            symlinkat(readlinkat(from, name, Vec::new())?, to, name)?;
            own(to, name, found)?;
            Ok(utimensat(to, name, &times(found), AtFlags::SYMLINK_NOFOLLOW)?)
        }
        kind => {
            mknodat(to, name, kind, Mode::from_raw_mode(found.st_mode), found.st_rdev)?;
            own(to, name, found)
        }
    }
}

fn copy_file(from: &Cursor, to: &Cursor, name: &CStr) -> io::Result<()> {
    let read = OFlags::RDONLY | OFlags::NOFOLLOW | OFlags::CLOEXEC;
    let mut source = File::from(openat(from, name, read, Mode::empty())?);
    let write = OFlags::WRONLY | OFlags::CREATE | OFlags::EXCL | OFlags::CLOEXEC;
    let mut copy = File::from(openat(to, name, write, Mode::RUSR | Mode::WUSR)?);
    io::copy(&mut source, &mut copy)?;
    like(&source, &copy)
}

/// Copies owner, mode, attributes and times, in this order: a change of owner clears set-user-ID bits and
/// capabilities.
fn like(from: impl AsFd, to: impl AsFd) -> io::Result<()> {
    let (from, to) = (from.as_fd(), to.as_fd());
    let found = fstat(from)?;
    rustix::fs::fchown(to, Some(Uid::from_raw(found.st_uid)), Some(Gid::from_raw(found.st_gid)))?;
    fchmod(to, Mode::from_raw_mode(found.st_mode))?;
    // Overlayfs's own attributes describe the layer, not the file. The volume's files get the label of their new place.
    let is_copied = |name: &[u8]| !name.starts_with(b"trusted.overlay.") && name != SELINUX_LABEL;
    for (name, value) in Xattrs::Open(from).read(is_copied)? {
        Xattrs::Open(to).set(name.to_bytes(), &value)?;
    }
    Ok(futimens(to, &times(&found))?)
}

fn own(directory: &Cursor, name: &CStr, found: &Stat) -> io::Result<()> {
    let (uid, gid) = (Uid::from_raw(found.st_uid), Gid::from_raw(found.st_gid));
    Ok(chownat(directory, name, Some(uid), Some(gid), AtFlags::SYMLINK_NOFOLLOW)?)
}

fn times(found: &Stat) -> Timestamps {
    let time = |seconds, nanos: u64| Timespec { tv_sec: seconds, tv_nsec: nanos.cast_signed() };
    Timestamps {
        last_access: time(found.st_atime, found.st_atime_nsec),
        last_modification: time(found.st_mtime, found.st_mtime_nsec),
    }
}

fn directory(parent: impl AsFd, name: impl rustix::path::Arg) -> rustix::io::Result<OwnedFd> {
    let flags = OFlags::RDONLY | OFlags::DIRECTORY | OFlags::NOFOLLOW | OFlags::CLOEXEC;
    openat(parent, name, flags, Mode::empty())
}
