//! Checks that a copy leaves room for the containers that write to the same disk.

use std::path::Path;

use crate::error::ActionContext;
use crate::{Error, Result};

/// A hundredth of the disk stays free, but at least and at most this much.
const RESERVE_MIN_BYTES: u64 = 16 << 20;
const RESERVE_MAX_BYTES: u64 = 1 << 30;
const RESERVE_INODES: u64 = 256;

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
    SpaceNeeded { bytes: 0, inodes: 0 }.check(directory)
}

impl SpaceNeeded {
    pub(crate) fn check(self, directory: &Path) -> Result<()> {
        let place = directory.display();
        let disk = rustix::fs::statvfs(directory).doing(|| format!("measure the disk with {place}"))?;
        let free = disk.f_bavail.saturating_mul(disk.f_frsize);
        let reserve =
            (disk.f_blocks.saturating_mul(disk.f_frsize) / 100).clamp(RESERVE_MIN_BYTES, RESERVE_MAX_BYTES);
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
