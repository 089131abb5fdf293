//! What a file has besides its content.

use std::ffi::{CStr, CString};
use std::io;
use std::os::fd::AsFd;
use std::path::Path;

use rustix::fs::{
    AtFlags, Gid, Mode, Stat, Timespec, Timestamps, UTIME_OMIT, Uid, chmodat, chownat, lremovexattr,
    utimensat,
};
use serde::{Deserialize, Serialize};
use skep_files::{Xattrs, entry_path};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Attributes {
    uid: u32,
    gid: u32,
    /// Without the type.
    mode: u32,
    pub(crate) modified_s: i64,
    modified_ns: u32,
    /// Extended attributes, sorted by name. ACLs and capabilities are among them.
    pub(crate) extended: Vec<(CString, Vec<u8>)>,
}

impl Attributes {
    pub(crate) fn read(directory: impl AsFd, name: &CStr, stat: &Stat) -> io::Result<Self> {
        Ok(Self {
            uid: stat.st_uid,
            gid: stat.st_gid,
            mode: stat.st_mode & 0o7777,
            modified_s: stat.st_mtime,
            modified_ns: u32::try_from(stat.st_mtime_nsec).unwrap_or_default(),
            extended: read_extended(&entry_path(directory, name))?,
        })
    }

    /// False for values that have a special meaning in system calls.
    pub(crate) fn is_valid(&self) -> bool {
        self.uid != u32::MAX
            && self.gid != u32::MAX
            && self.mode <= 0o7777
            && self.modified_ns < 1_000_000_000
    }

    /// Gives them to a file of a copy. A symbolic link has no mode of its own.
    pub(crate) fn apply(&self, directory: impl AsFd, name: &CStr, is_symlink: bool) -> io::Result<()> {
        let (directory, own) = (directory.as_fd(), AtFlags::SYMLINK_NOFOLLOW);
        // This clears setuid bits and capabilities, so it comes first.
        chownat(directory, name, Some(Uid::from_raw(self.uid)), Some(Gid::from_raw(self.gid)), own)?;
        let path = entry_path(directory, name);
        let present = read_extended(&path)?;
        for (name, _) in &present {
            // SELinux labels every new file, and refuses to remove the label.
            if name.as_c_str() != c"security.selinux"
                && self.extended.binary_search_by_key(&name, |one| &one.0).is_err()
            {
                lremovexattr(&path, name)?;
            }
        }
        for (name, value) in self.extended.iter().filter(|one| present.binary_search(one).is_err()) {
            Xattrs::At(&path).set(name.to_bytes(), value)?;
        }
        if !is_symlink {
            chmodat(directory, name, Mode::from_raw_mode(self.mode), AtFlags::empty())?;
        }
        let times = Timestamps {
            last_access: Timespec { tv_sec: 0, tv_nsec: UTIME_OMIT },
            last_modification: Timespec { tv_sec: self.modified_s, tv_nsec: self.modified_ns.into() },
        };
        Ok(utimensat(directory, name, &times, own)?)
    }
}

fn read_extended(path: &Path) -> io::Result<Vec<(CString, Vec<u8>)>> {
    // XFS lists each ACL a second time, in its own format.
    Xattrs::At(path).read(|name| !name.starts_with(b"trusted.SGI_ACL_"))
}
