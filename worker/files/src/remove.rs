//! Removes a tree.

use std::io;
use std::os::fd::{AsFd, BorrowedFd};
use std::path::Path;

use rustix::fs::{AtFlags, CWD, unlinkat};
use rustix::io::Errno;

use crate::{Cursor, Walk, WalkEvent};

/// Removes a file, or a directory with everything below it. It is no error if there is nothing.
///
/// # Errors
/// The first failure. Whatever else can be removed is removed all the same.
pub fn remove(path: impl AsRef<Path>) -> io::Result<()> {
    remove_at(CWD, path)
}

/// The same for a path that is relative to an open directory.
///
/// # Errors
/// As for [`remove`].
pub fn remove_at(parent: impl AsFd, path: impl AsRef<Path>) -> io::Result<()> {
    let (parent, path) = (parent.as_fd(), path.as_ref());
    let emptied = match Cursor::open(parent, path) {
        Ok(top) => empty(Walk::new(top)?),
        Err(error) => match Errno::from_io_error(&error) {
            Some(Errno::NOENT) => return Ok(()),
            Some(Errno::NOTDIR | Errno::LOOP) => return unlink(parent, path, AtFlags::empty()),
            _ => Err(error),
        },
    };
    unlink(parent, path, AtFlags::REMOVEDIR).map_err(|error| emptied.err().unwrap_or(error))
}

fn empty(mut walk: Walk) -> io::Result<()> {
    let mut first = Ok(());
    while let Some(step) = walk.step().transpose() {
        let removed = step.and_then(|step| match step {
            WalkEvent::File(name) => unlink(walk.here().as_fd(), name, AtFlags::empty()),
            WalkEvent::Entered(_) => Ok(()),
            WalkEvent::Left(name) => unlink(walk.here().as_fd(), name, AtFlags::REMOVEDIR),
        });
        first = first.and(removed);
    }
    first
}

fn unlink(parent: BorrowedFd<'_>, name: impl rustix::path::Arg, flags: AtFlags) -> io::Result<()> {
    match unlinkat(parent, name, flags) {
        Ok(()) | Err(Errno::NOENT) => Ok(()),
        Err(error) => Err(error.into()),
    }
}
