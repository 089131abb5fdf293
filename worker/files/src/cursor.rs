//! A position in a directory tree that needs one descriptor at any depth.

use std::ffi::CStr;
use std::io;
use std::os::fd::{AsFd, BorrowedFd, OwnedFd};

use rustix::fs::{Dev, Mode, OFlags, fstat, openat};

const DIRECTORY: OFlags =
    OFlags::RDONLY.union(OFlags::DIRECTORY).union(OFlags::NOFOLLOW).union(OFlags::CLOEXEC);

/// An open directory, and the way back to the one where it started.
#[derive(Debug)]
pub struct Cursor {
    directory: OwnedFd,
    /// Device and inode number of each directory above, the nearest last.
    above: Vec<(Dev, u64)>,
}

impl Cursor {
    /// Starts at the directory `name` in `parent`.
    ///
    /// # Errors
    /// If that is not a directory, or cannot be opened.
    pub fn open(parent: impl AsFd, name: impl rustix::path::Arg) -> io::Result<Self> {
        Ok(Self { directory: openat(parent, name, DIRECTORY, Mode::empty())?, above: Vec::new() })
    }

    /// Moves into a subdirectory.
    ///
    /// # Errors
    /// If that is not a directory, or cannot be opened. The cursor then stays where it is.
    pub fn enter(&mut self, name: &CStr) -> io::Result<()> {
        let inner = openat(&self.directory, name, DIRECTORY, Mode::empty())?;
        self.above.push(identity(&self.directory)?);
        self.directory = inner;
        Ok(())
    }

    /// Moves back to the directory from which the current one was entered.
    ///
    /// # Errors
    /// If the current directory was moved meanwhile: its new parent may be outside the tree.
    pub fn leave(&mut self) -> io::Result<()> {
        let parent = openat(&self.directory, c"..", DIRECTORY, Mode::empty())?;
        if self.above.last() != Some(&identity(&parent)?) {
            return Err(io::Error::other("a directory was moved while it was being read"));
        }
        self.above.pop();
        self.directory = parent;
        Ok(())
    }

    /// How many levels the cursor is below its start.
    pub fn depth(&self) -> usize {
        self.above.len()
    }
}

impl AsFd for Cursor {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.directory.as_fd()
    }
}

fn identity(directory: &OwnedFd) -> io::Result<(Dev, u64)> {
    let found = fstat(directory)?;
    Ok((found.st_dev, found.st_ino))
}
