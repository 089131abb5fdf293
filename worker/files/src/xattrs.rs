//! Extended attributes of files. ACLs and the capabilities of programs are among them.

use std::ffi::{CStr, CString, OsStr};
use std::io;
use std::os::fd::{AsFd, AsRawFd, BorrowedFd};
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

use rustix::fs::{XattrFlags, fgetxattr, flistxattr, fsetxattr, lgetxattr, llistxattr, lsetxattr};
use rustix::io::Errno;

/// The kernel's limit for the value of an attribute, and for the list of a file's names (xattr(7)).
const BYTES_MAX: usize = 64 << 10;

/// The attribute with a file's SELinux label. It belongs to one host's policy, so images neither get nor set it.
pub const SELINUX_LABEL: &[u8] = b"security.selinux";

/// The extended attributes of one file.
#[derive(Clone, Copy, Debug)]
pub enum Xattrs<'a> {
    /// Of an open file.
    Open(BorrowedFd<'a>),
    /// Of the file at a path; a symbolic link is not followed. For links and devices, which must not be opened.
    At(&'a Path),
}

impl Xattrs<'_> {
    /// The attributes whose names are wanted, with their values, sorted by name. One that vanishes meanwhile is left out.
    ///
    /// # Errors
    /// If they cannot be read.
    pub fn read(self, is_wanted: impl Fn(&[u8]) -> bool) -> io::Result<Vec<(CString, Vec<u8>)>> {
        let mut all = Vec::new();
        for name in self.names()?.into_iter().filter(|name| is_wanted(name.to_bytes())) {
            match self.get(&name) {
                Err(Errno::NODATA) => {}
                value => all.push((name, value?)),
            }
        }
        Ok(all)
    }

    /// The names, sorted; none if the file system has no extended attributes.
    ///
    /// # Errors
    /// If they cannot be read.
    pub fn names(self) -> io::Result<Vec<CString>> {
        let list = match filled(|buffer| match self {
            Self::Open(file) => flistxattr(file, buffer),
            Self::At(path) => llistxattr(path, buffer),
        }) {
            Err(Errno::NOTSUP) => Vec::new(),
            list => list?,
        };
        let names =
            list.split_inclusive(|byte| *byte == 0).filter_map(|name| CStr::from_bytes_with_nul(name).ok());
        let mut names: Vec<CString> = names.map(CStr::to_owned).collect();
        names.sort_unstable();
        Ok(names)
    }

    /// # Errors
    /// If there is no such attribute, or it cannot be read.
    pub fn get(self, name: &CStr) -> Result<Vec<u8>, Errno> {
        filled(|buffer| match self {
            Self::Open(file) => fgetxattr(file, name, buffer),
            Self::At(path) => lgetxattr(path, name, buffer),
        })
    }

    /// # Errors
    /// If the file system or the caller's rights do not allow it.
    pub fn set(self, name: &[u8], value: &[u8]) -> Result<(), Errno> {
        match self {
            Self::Open(file) => fsetxattr(file, name, value, XattrFlags::empty()),
            Self::At(path) => lsetxattr(path, name, value, XattrFlags::empty()),
        }
    }
}

/// A short path to an entry at any depth, through Linux's /proc. Before Linux 6.13, calls for extended attributes take no
/// directory.
pub fn entry_path(directory: impl AsFd, name: &CStr) -> PathBuf {
    PathBuf::from(format!("/proc/thread-self/fd/{}", directory.as_fd().as_raw_fd()))
        .join(OsStr::from_bytes(name.to_bytes()))
}

/// The kernel allocates as much as it is offered, so its limit is offered only when that is needed.
fn filled(read: impl Fn(&mut [u8]) -> Result<usize, Errno>) -> Result<Vec<u8>, Errno> {
    let attempt = |buffer: &mut [u8]| read(buffer).map(|length| buffer[..length].to_vec());
    match attempt(&mut [0; 256]) {
        Err(Errno::RANGE) => attempt(&mut vec![0; BYTES_MAX]),
        other => other,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn short_and_long_values_are_read_in_the_order_of_their_names() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let (open, at) = (Xattrs::Open(file.as_fd()), Xattrs::At(file.path()));
        open.set(b"user.b", &[7; 1000]).unwrap();
        at.set(b"user.a", b"").unwrap();
        for xattrs in [open, at] {
            let found = xattrs.read(|name| name.starts_with(b"user.")).unwrap();
            assert_eq!(found, [(c"user.a".into(), vec![]), (c"user.b".into(), vec![7; 1000])]);
        }
    }
}
