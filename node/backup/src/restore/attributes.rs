//! Gives a restored entry its owner, extended attributes, mode and times.
//!
//! In that order: a change of the owner clears setuid bits and capabilities.

use std::io;
use std::os::fd::AsFd;

use rustix::fs::{
    AtFlags, Gid, Mode, Timespec, Timestamps, Uid, chmodat, chownat, fchmod, fchown, futimens, utimensat,
};
use skep_files::{Xattrs, entry_path};

use crate::format::{Node, NodeKind, Time};

pub(super) fn set_on_open(file: impl AsFd, node: &Node) -> io::Result<()> {
    let (uid, gid) = owner(node);
    fchown(&file, uid, gid)?;
    set_extended(node, Xattrs::Open(file.as_fd()))?;
    fchmod(&file, Mode::from_raw_mode(node.permissions()))?;
    Ok(futimens(&file, &times(node))?)
}

/// For a link, fifo or device that was just created in this directory.
pub(super) fn set_at(directory: impl AsFd, node: &Node) -> io::Result<()> {
    let (uid, gid) = owner(node);
    chownat(&directory, &node.name, uid, gid, AtFlags::SYMLINK_NOFOLLOW)?;
    let path = entry_path(&directory, &node.name);
    set_extended(node, Xattrs::At(&path))?;
    // A link has no mode of its own, and this call would follow it.
    if node.kind != NodeKind::Symlink {
        chmodat(&directory, &node.name, Mode::from_raw_mode(node.permissions()), AtFlags::empty())?;
    }
    Ok(utimensat(&directory, &node.name, &times(node), AtFlags::SYMLINK_NOFOLLOW)?)
}

/// The highest number is no owner: to the kernel it means "unchanged". Only root can give files away, so other users keep
/// what they restore, as with tar.
fn owner(node: &Node) -> (Option<Uid>, Option<Gid>) {
    let valid = |id: u32| (id != u32::MAX && rustix::process::geteuid().is_root()).then_some(id);
    (valid(node.uid).map(Uid::from_raw), valid(node.gid).map(Gid::from_raw))
}

fn set_extended(node: &Node, xattrs: Xattrs<'_>) -> io::Result<()> {
    for attribute in &node.extended_attributes {
        match xattrs.set(attribute.name(), attribute.value()) {
            // The labels of another host may mean nothing here.
            Err(error) if attribute.name() != b"security.selinux" => {
                let name = String::from_utf8_lossy(attribute.name());
                return Err(io::Error::other(format!(
                    "its extended attribute {name:.255?} cannot be set: {error}"
                )));
            }
            _ => {}
        }
    }
    Ok(())
}

fn times(node: &Node) -> Timestamps {
    const SECOND: i128 = 1_000_000_000;
    let convert = |time: Time| {
        let nanoseconds = time.0.as_nanosecond();
        Timespec {
            tv_sec: nanoseconds.div_euclid(SECOND) as i64,
            tv_nsec: nanoseconds.rem_euclid(SECOND) as i64,
        }
    };
    Timestamps { last_access: convert(node.atime), last_modification: convert(node.mtime) }
}
