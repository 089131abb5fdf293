//! Tells whether the disk is too full for the database.

use std::io::{self, ErrorKind};
use std::path::Path;

/// Free bytes that a write may need in addition to its own data: sled moves old pages together with new ones,
/// in segments of 512 KiB. A disk with less free space counts as full.
pub(crate) const SPARE_BYTES: u64 = 4 << 20;
/// Free inodes that sled may need while it opens its files.
const SPARE_INODES: u64 = 8;

/// Whether sled can open its files, which it cannot do without writing.
pub(crate) fn is_enough_to_open(directory: &Path) -> bool {
    rustix::fs::statvfs(directory).map_or(true, |disk| {
        let has_inodes = disk.f_files == 0 || disk.f_favail >= SPARE_INODES;
        has_inodes && disk.f_bavail.saturating_mul(disk.f_frsize) >= SPARE_BYTES
    })
}

/// Whether an error means that the disk is full. sled passes some errors on as text only.
pub(crate) fn is_full(error: &io::Error) -> bool {
    matches!(error.kind(), ErrorKind::StorageFull | ErrorKind::QuotaExceeded)
        || error.to_string().contains("No space left")
}
