//! Checks that the node has disk space and open files left for another container.

use std::fs::File;
use std::io;
use std::os::fd::AsRawFd;
use std::path::Path;

use nix::sys::resource::{Resource, getrlimit};

use crate::error::EngineError;

/// A disk with fewer free bytes counts as full: the node's own records need some space.
const FULL_BYTES: u64 = 8 << 20;
/// The same in inodes, for file systems that count them.
const FULL_INODES: u64 = 64;
/// Open files reserved for calls and managers; containers may not use them.
const FILES_KEPT: u64 = 128;

/// Free and total space on the disk with a node's data directory.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct DiskSpace {
    /// Bytes that are free.
    pub bytes_free: u64,
    /// Bytes in all.
    pub bytes: u64,
    /// Inodes that are free.
    pub inodes_free: u64,
    /// Inodes in all; 0 on a file system that does not count them.
    pub inodes: u64,
}

impl DiskSpace {
    /// Reads it for the disk that holds this directory.
    ///
    /// # Errors
    /// When the file system cannot be queried.
    pub fn of(dir: &Path) -> io::Result<Self> {
        let disk = nix::sys::statvfs::statvfs(dir)?;
        let unit = disk.fragment_size();
        Ok(Self {
            bytes_free: disk.blocks_available().saturating_mul(unit),
            bytes: disk.blocks().saturating_mul(unit),
            inodes_free: disk.files_available(),
            inodes: disk.files(),
        })
    }

    /// Whether the disk counts as full.
    pub fn is_full(&self) -> bool {
        self.has_less(1)
    }

    /// Whether caches should go. That is well before copies and restores are refused for lack of room.
    pub fn is_short(&self) -> bool {
        self.bytes_free < (self.bytes / 20).min(2 << 30) || self.has_less(6)
    }

    /// Whether managers should hear that it is full, who heard `before` that it was or was not. There must be
    /// clearly more room before they hear of it: what is written near the limit would else change their mind
    /// every few seconds.
    pub(crate) fn counts_as_full(&self, before: bool) -> bool {
        self.has_less(if before { 4 } else { 1 })
    }

    fn has_less(&self, times: u64) -> bool {
        self.bytes_free < FULL_BYTES * times || (self.inodes != 0 && self.inodes_free < FULL_INODES * times)
    }
}

/// Fails if the disk is full, or if the daemon's limit of open files does not allow another container.
pub(crate) fn check_room(data_root: &Path) -> Result<(), EngineError> {
    if DiskSpace::of(data_root).is_ok_and(|room| room.is_full()) {
        let place = data_root.display();
        return Err(EngineError::NoRoom(format!(
            "the disk with {place} on this node is full: remove what is not needed; \"skep doctor\" names what takes most"
        )));
    }
    let limit = getrlimit(Resource::RLIMIT_NOFILE).map_or(u64::MAX, |(soft, _)| soft);
    // The kernel assigns the lowest free descriptor number.
    let next = File::open("/dev/null").map_err(EngineError::file("open a file"))?.as_raw_fd();
    if u64::try_from(next).unwrap_or_default().saturating_add(FILES_KEPT) >= limit {
        return Err(EngineError::NoRoom(format!(
            "this node's daemon may open only {limit} files, which is too few for another container: start it with a \
                 higher limit (ulimit -Hn; LimitNOFILE= of a systemd unit)"
        )));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_disk_is_full_without_bytes_or_without_inodes() {
        let room = DiskSpace { bytes_free: 1 << 30, bytes: 1 << 40, inodes_free: 9000, inodes: 10_000 };
        assert!(!room.is_full() && !DiskSpace { inodes_free: 0, inodes: 0, ..room }.is_full());
        assert!(DiskSpace { bytes_free: 1 << 20, ..room }.is_full());
        assert!(DiskSpace { inodes_free: 3, ..room }.is_full());
        let near = DiskSpace { bytes_free: 9 << 20, ..room };
        assert_eq!((near.counts_as_full(false), near.counts_as_full(true)), (false, true));
        assert!(room.is_short() && !DiskSpace { bytes: 10 << 30, ..room }.is_short());
        let here = DiskSpace::of(Path::new("/")).unwrap();
        assert!(here.bytes >= here.bytes_free && here.bytes > 0);
    }
}
