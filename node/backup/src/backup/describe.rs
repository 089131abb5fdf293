//! Reads all of a directory entry but its content.

use std::ffi::{CStr, CString, OsStr};
use std::io;
use std::os::fd::{AsFd, AsRawFd};
use std::os::unix::ffi::OsStrExt;
use std::path::PathBuf;

use rustix::fs::{FileType, Stat, fgetxattr, flistxattr, lgetxattr, llistxattr};
use rustix::io::Errno;

use crate::format::{Attribute, Node, NodeKind, Time};

#[allow(
    clippy::allow_attributes,
    clippy::useless_conversion,
    reason = "the types differ between architectures"
)]
pub(super) fn node(name: CString, stat: &Stat) -> Node {
    let kind = match FileType::from_raw_mode(stat.st_mode) {
        FileType::RegularFile => NodeKind::File,
        FileType::Directory => NodeKind::Dir,
        FileType::Symlink => NodeKind::Symlink,
        FileType::BlockDevice => NodeKind::Dev,
        FileType::CharacterDevice => NodeKind::CharDev,
        FileType::Fifo => NodeKind::Fifo,
        FileType::Socket | FileType::Unknown => NodeKind::Irregular,
    };
    let mut node = Node::new(name, kind, stat.st_mode);
    node.mtime = Time::of_file(stat.st_mtime, stat.st_mtime_nsec as u32);
    node.ctime = Time::of_file(stat.st_ctime, stat.st_ctime_nsec as u32);
    // The real one changes with every backup, and so would every tree.
    node.atime = node.mtime;
    (node.uid, node.gid, node.inode, node.device) = (stat.st_uid, stat.st_gid, stat.st_ino, stat.st_rdev);
    node.size = if kind == NodeKind::File { stat.st_size.cast_unsigned() } else { 0 };
    node.links = if kind == NodeKind::Dir { 0 } else { stat.st_nlink.into() };
    // It may change at a reboot, so it is there only where it is needed.
    node.device_id = if node.links > 1 { stat.st_dev } else { 0 };
    node
}

pub(super) fn attributes_of_open(file: impl AsFd) -> io::Result<Vec<Attribute>> {
    attributes(|buffer| flistxattr(&file, buffer), |name, buffer| fgetxattr(&file, name, buffer))
}

/// For links and devices, which must not be opened.
pub(super) fn attributes_at(directory: impl AsFd, name: &CStr) -> io::Result<Vec<Attribute>> {
    let path = path_by_descriptor(&directory, name);
    attributes(|buffer| llistxattr(&path, buffer), |name, buffer| lgetxattr(&path, name, buffer))
}

/// A short path to an entry at any depth, for the calls that take no directory.
pub(crate) fn path_by_descriptor(directory: impl AsFd, name: &CStr) -> PathBuf {
    PathBuf::from(format!("/proc/thread-self/fd/{}", directory.as_fd().as_raw_fd()))
        .join(OsStr::from_bytes(name.to_bytes()))
}

fn attributes(
    list: impl Fn(&mut [u8]) -> Result<usize, Errno>,
    get: impl Fn(&[u8], &mut [u8]) -> Result<usize, Errno>,
) -> io::Result<Vec<Attribute>> {
    let names = match sized(list) {
        Err(Errno::NOTSUP) => Vec::new(),
        other => other?,
    };
    let mut names: Vec<&[u8]> = names.split(|byte| *byte == 0).filter(|name| !name.is_empty()).collect();
    names.sort_unstable();
    names.into_iter().map(|name| Ok(Attribute::new(name, sized(|buffer| get(name, buffer))?))).collect()
}

/// The kernel allocates as much as it is offered, so its limit is offered only when that is needed.
fn sized(read: impl Fn(&mut [u8]) -> Result<usize, Errno>) -> Result<Vec<u8>, Errno> {
    let attempt = |buffer: &mut [u8]| read(buffer).map(|length| buffer[..length].to_vec());
    match attempt(&mut [0; 256]) {
        Err(Errno::RANGE) => attempt(&mut vec![0; 64 << 10]),
        other => other,
    }
}
