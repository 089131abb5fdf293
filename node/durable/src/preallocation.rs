//! Makes sure that the disk has space before the database writes, because sled accepts no more writes after
//! one has failed.

use std::fs::File;
use std::io;
use std::os::unix::fs::MetadataExt;

use rustix::fs::{FallocateFlags, fallocate, fstatvfs};
use rustix::io::Errno;

use crate::room::SPARE_BYTES;

/// Disk blocks allocated in advance after the end of sled's file. Other programs that fill the disk during a
/// write cannot take them.
#[derive(Debug, Default)]
pub(crate) struct Preallocation {
    /// The file offset at which these blocks end.
    until: u64,
    /// How many blocks the file had with them. If it has fewer now, they are lost: sled truncates its file.
    blocks: u64,
}

impl Preallocation {
    /// Makes sure that `bytes` bytes can be written.
    ///
    /// # Errors
    /// When the disk is full. Nothing was written then, and a later call may succeed.
    pub(crate) fn ensure(&mut self, file: &File, bytes: usize) -> io::Result<()> {
        let disk = fstatvfs(file)?;
        let needed = u64::try_from(bytes).unwrap_or(u64::MAX).saturating_mul(2).saturating_add(SPARE_BYTES);
        if disk.f_bavail.saturating_mul(disk.f_frsize) < needed {
            return Err(io::ErrorKind::StorageFull.into());
        }
        let found = file.metadata()?;
        if found.blocks() >= self.blocks && found.len().saturating_add(needed / 2) <= self.until {
            return Ok(());
        }
        match fallocate(file, FallocateFlags::KEEP_SIZE, found.len(), needed) {
            // The file system cannot allocate in advance. The check of the free space above must do.
            Ok(()) | Err(Errno::OPNOTSUPP | Errno::NOSYS) => {}
            Err(error) => return Err(error.into()),
        }
        *self = Self { until: found.len().saturating_add(needed), blocks: file.metadata()?.blocks() };
        Ok(())
    }
}
