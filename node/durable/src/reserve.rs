//! Reserves disk space for a start on a full disk. Without it the daemon could not open its database, and
//! then nobody could use the daemon to remove what fills the disk.

use std::fs::{self, File};
use std::io::{self, ErrorKind, Write};
use std::path::{Path, PathBuf};

/// Number of reserved files. A disk can also run out of inodes, and each file reserves one.
const FILES: usize = 16;
/// Size of each file in bytes.
const FILE_BYTES: usize = 128 << 10;

fn dir(directory: &Path) -> PathBuf {
    directory.join("reserve")
}

/// Reserves the space, as far as the disk has any.
pub(crate) fn keep(directory: &Path) {
    if let Err(error) = make(&dir(directory)) {
        tracing::warn!(%error, directory = %directory.display(), "cannot reserve disk space for a start on a full disk");
    }
}

fn make(dir: &Path) -> io::Result<()> {
    fs::create_dir_all(dir)?;
    for number in 0..FILES {
        let path = dir.join(number.to_string());
        if fs::metadata(&path).is_ok_and(|found| found.len() >= FILE_BYTES as u64) {
            continue;
        }
        // Write real data: a sparse file would reserve no space.
        File::create(path)?.write_all(&[1; FILE_BYTES])?;
    }
    Ok(())
}

/// Frees the reserved space. Returns false if there was none. The next start reserves it again.
pub(crate) fn release(directory: &Path) -> bool {
    let released = fs::remove_dir_all(dir(directory)).is_ok();
    if released {
        tracing::warn!(directory = %directory.display(), "the disk is full: using the space that was reserved for this start");
    }
    released
}

/// Whether an error means that the disk is full. sled passes some errors on as text only.
pub(crate) fn is_full(error: &io::Error) -> bool {
    matches!(error.kind(), ErrorKind::StorageFull | ErrorKind::QuotaExceeded)
        || error.to_string().contains("No space left")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_room_is_there_until_it_is_needed() {
        let directory = tempfile::tempdir().unwrap();
        assert!(!release(directory.path()));
        keep(directory.path());
        keep(directory.path());
        let kept: u64 = fs::read_dir(dir(directory.path()))
            .unwrap()
            .map(|file| file.unwrap().metadata().unwrap().len())
            .sum();
        assert_eq!(kept, (FILES * FILE_BYTES) as u64);
        assert!(release(directory.path()) && !dir(directory.path()).exists());
        assert!(is_full(&io::Error::other("No space left on device (os error 28)")));
    }
}
