//! Directories to back up, and their comparison.

use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::fs::{self, File, Permissions};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::{FileExt, MetadataExt, PermissionsExt, lchown, symlink};
use std::path::{Path, PathBuf};

use rand::rngs::SmallRng;
use rand::{RngCore, SeedableRng};
use rustix::fs::{
    AtFlags, CWD, FileType, Mode, Timespec, Timestamps, XattrFlags, lgetxattr, llistxattr, lsetxattr,
    makedev, mknodat, utimensat,
};

pub(crate) fn noise(seed: u64, length: usize) -> Vec<u8> {
    let mut bytes = vec![0; length];
    SmallRng::seed_from_u64(seed).fill_bytes(&mut bytes);
    bytes
}

pub(crate) fn text(lines: usize) -> String {
    (0..lines).map(|line| format!("line {line} of a log that says much the same each time\n")).collect()
}

/// One of everything that a backup keeps.
pub(crate) fn variety(top: &Path) {
    let at = |name: &[u8]| top.join(OsStr::from_bytes(name));
    fs::create_dir_all(at(b"a/b/empty")).unwrap();
    fs::write(at(b"a/noise"), noise(1, 3_500_000)).unwrap();
    fs::write(at(b"a/b/log"), text(20_000)).unwrap();
    for name in
        [b"not \xff utf-8".as_slice(), b"quote\" slash\\ line\n\x7f", "ü\u{200b}<&>".as_bytes(), b"Z", b"a.b"]
    {
        fs::write(at(name), name).unwrap();
    }
    fs::write(at(b"nothing"), "").unwrap();
    let sparse = File::create(at(b"sparse")).unwrap();
    sparse.write_all_at(b"middle", 1_300_000).unwrap();
    sparse.set_len(2_000_001).unwrap();
    for (one, other) in [("a/noise", "noise too"), ("Z", "a/b/Z"), ("Z", "a/Z")] {
        fs::hard_link(top.join(one), top.join(other)).unwrap();
    }
    symlink("../nowhere", at(b"dangling")).unwrap();
    symlink(OsStr::from_bytes(b"to \xfe"), at(b"a/raw link")).unwrap();
    symlink("a", at(b"to a directory")).unwrap();
    // The numbers are set aside for local use, and the devices are never opened.
    for (name, kind, device) in [
        ("fifo", FileType::Fifo, 0),
        ("character", FileType::CharacterDevice, makedev(240, 300)),
        ("block", FileType::BlockDevice, makedev(60, 1)),
    ] {
        mknodat(CWD, top.join(name), kind, Mode::from_raw_mode(0o640), device).unwrap();
    }
    lchown(at(b"dangling"), Some(5), Some(6)).unwrap();
    for (name, mode) in [("", 0o2750), ("a/b/log", 0o6755), ("a/b", 0o1500), ("nothing", 0), ("fifo", 0o622)]
    {
        lchown(top.join(name), Some(70_000), Some(999)).unwrap();
        fs::set_permissions(top.join(name), Permissions::from_mode(mode)).unwrap();
    }
    let capability = [[1, 0, 0, 2], [0, 4, 0, 0], [0; 4], [0; 4], [0; 4]];
    for (name, key, value) in [
        ("", "user.top", b"\0\xff".as_slice()),
        ("a/b/log", "user.empty", b""),
        ("a/noise", "user.long", &[7; 500]),
        ("a/b/log", "security.capability", capability.as_flattened()),
        ("dangling", "trusted.link", b"1"),
    ] {
        lsetxattr(top.join(name), key, value, XattrFlags::empty()).unwrap();
    }
    for (name, tv_sec) in [("a.b", -1000), ("dangling", 1_000_000_000), ("a/b", 4_000_000_000)] {
        let time = Timespec { tv_sec, tv_nsec: 123_456_789 };
        let times = Timestamps { last_access: time, last_modification: time };
        utimensat(CWD, top.join(name), &times, AtFlags::SYMLINK_NOFOLLOW).unwrap();
    }
}

/// All that a backup keeps of each entry, the top included.
pub(crate) fn listing(top: &Path) -> BTreeMap<PathBuf, String> {
    let (mut listing, mut waiting) = (BTreeMap::new(), vec![top.to_owned()]);
    while let Some(path) = waiting.pop() {
        let found = fs::symlink_metadata(&path).unwrap();
        let content = if found.is_dir() {
            waiting.extend(fs::read_dir(&path).unwrap().map(|entry| entry.unwrap().path()));
            String::new()
        } else if found.is_file() {
            format!("{:?}", ring::digest::digest(&ring::digest::SHA256, &fs::read(&path).unwrap()))
        } else {
            format!("{:?} {}", fs::read_link(&path).ok(), found.rdev())
        };
        let facts = (found.uid(), found.gid(), found.nlink(), found.mtime(), found.mtime_nsec());
        let line = format!("{:o} {facts:?} {:?} {content}", found.mode(), attributes(&path));
        listing.insert(path.strip_prefix(top).unwrap().to_owned(), line);
    }
    listing
}

fn attributes(path: &Path) -> BTreeMap<String, Vec<u8>> {
    let mut names = [0; 1024];
    let length = llistxattr(path, &mut names).unwrap();
    let attribute = |name: &[u8]| {
        let mut value = [0; 1024];
        let length = lgetxattr(path, name, &mut value).unwrap();
        (name.escape_ascii().to_string(), value[..length].to_vec())
    };
    names[..length].split(|byte| *byte == 0).filter(|name| !name.is_empty()).map(attribute).collect()
}
