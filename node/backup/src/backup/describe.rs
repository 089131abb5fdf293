//! Reads all of a directory entry but its content.

use std::ffi::{CStr, CString};
use std::io;
use std::os::fd::AsFd;

use rustix::fs::{FileType, Stat};
use skep_files::{Xattrs, entry_path};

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
    attributes(Xattrs::Open(file.as_fd()))
}

/// For links and devices, which must not be opened.
pub(super) fn attributes_at(directory: impl AsFd, name: &CStr) -> io::Result<Vec<Attribute>> {
    attributes(Xattrs::At(&entry_path(&directory, name)))
}

fn attributes(xattrs: Xattrs<'_>) -> io::Result<Vec<Attribute>> {
    Ok(xattrs
        .read(|_| true)?
        .into_iter()
        .map(|(name, value)| Attribute::new(name.to_bytes(), value))
        .collect())
}
