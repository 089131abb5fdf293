//! Checks that a copy leaves room for the containers that write to the same disk.

use std::path::Path;

use crate::error::ActionContext;
use crate::{Error, Result};

const RESERVE_MIN_BYTES: u64 = 16 << 20;
const RESERVE_INODES: u64 = 256;

/// How much of a disk stays free.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Reserve {
    /// For a snapshot, which is dropped when room is short, and a restore, which may be the only way to any data.
    Small,
    /// For another node's data, which stays, and must not stop this node's own databases.
    Large,
}

impl Reserve {
    fn of(self, disk_bytes: u64) -> u64 {
        match self {
            Self::Small => (disk_bytes / 100).clamp(RESERVE_MIN_BYTES, 1 << 30),
            Self::Large => (disk_bytes / 10).clamp(RESERVE_MIN_BYTES, 4 << 30),
        }
    }
}

/// What a pass adds to a disk.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct SpaceNeeded {
    pub(crate) bytes: u64,
    pub(crate) inodes: u64,
}

/// Checks that the disk with this directory has the room that must stay free.
///
/// # Errors
/// [`Error::NoRoom`] if not.
pub fn check_reserve(directory: &Path) -> Result<()> {
    SpaceNeeded { bytes: 0, inodes: 0 }.check(directory, Reserve::Small)
}

impl SpaceNeeded {
    pub(crate) fn check(self, directory: &Path, reserve: Reserve) -> Result<()> {
        let place = directory.display();
        let disk = rustix::fs::statvfs(directory).doing(|| format!("measure the disk with {place}"))?;
        let free = disk.f_bavail.saturating_mul(disk.f_frsize);
        let reserve = reserve.of(disk.f_blocks.saturating_mul(disk.f_frsize));
        if free < self.bytes.saturating_add(reserve) {
            let (need, reserve, free) = (self.bytes.div_ceil(1 << 20), reserve >> 20, free >> 20);
            return Err(Error::NoRoom(format!(
                "no room for the copy in {place}: it needs {need} MiB, {reserve} MiB must stay free, and the disk has {free} MiB"
            )));
        }
        // Some file systems do not count inodes.
        if disk.f_files != 0 && disk.f_favail < self.inodes.saturating_add(RESERVE_INODES) {
            let (need, free) = (self.inodes, disk.f_favail);
            return Err(Error::NoRoom(format!(
                "no room for the copy in {place}: it needs {need} inodes, and the disk has {free}"
            )));
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_copy_of_another_nodes_volume_leaves_a_tenth_of_the_disk_within_limits() {
        let mib = |disk: u64| Reserve::Large.of(disk << 20) >> 20;
        assert_eq!([mib(64), mib(2600), mib(1_000_000)], [16, 260, 4096]);
    }
}
