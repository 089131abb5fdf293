//! Changes files so that a crash or power cut leaves the old state or the new one. Each call returns when its change is on disk.

use std::fs::{self, File};
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};

/// Replaces or creates a file in one step. There must be only one writer at a time, since all use [`temporary_path`].
///
/// # Errors
/// If it cannot be written or synced.
pub fn replace(path: &Path, bytes: &[u8]) -> io::Result<()> {
    replace_with_mode(path, bytes, 0o666)
}

/// The same for a file that only its owner may read.
///
/// # Errors
/// As for [`replace`].
pub fn replace_private(path: &Path, bytes: &[u8]) -> io::Result<()> {
    replace_with_mode(path, bytes, 0o600)
}

fn replace_with_mode(path: &Path, bytes: &[u8], mode: u32) -> io::Result<()> {
    let temporary = temporary_path(path);
    // A leftover of a crash would keep its mode.
    match fs::remove_file(&temporary) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
        _ => {}
    }
    let mut file = File::options().write(true).create_new(true).mode(mode).open(&temporary)?;
    let replaced =
        file.write_all(bytes).and_then(|()| file.sync_all()).and_then(|()| rename_synced(&temporary, path));
    if replaced.is_err() {
        // On a full disk, it would keep the last free space.
        let _ = fs::remove_file(&temporary);
    }
    replaced
}

/// Where the new content is until it is complete. A crash may leave this file behind.
pub fn temporary_path(path: &Path) -> PathBuf {
    path.with_extension("new")
}

/// Renames a file or directory, and syncs the directory with the new name.
///
/// # Errors
/// If either fails.
pub fn rename_synced(from: &Path, to: &Path) -> io::Result<()> {
    fs::rename(from, to)?;
    sync_parent(to)
}

/// Makes the creation, renaming or removal of this path durable.
///
/// # Errors
/// If its directory cannot be opened or synced.
pub fn sync_parent(path: &Path) -> io::Result<()> {
    match path.parent() {
        Some(parent) if parent.as_os_str().is_empty() => sync_directory(Path::new(".")),
        Some(parent) => sync_directory(parent),
        None => Ok(()),
    }
}

/// Makes the names in a directory durable.
///
/// # Errors
/// If it cannot be opened or synced.
pub fn sync_directory(path: &Path) -> io::Result<()> {
    File::open(path)?.sync_all()
}

/// Syncs the path's whole file system: one call instead of one for each of thousands of files.
///
/// # Errors
/// If the path cannot be opened, or the sync fails.
#[cfg(target_os = "linux")]
pub fn sync_file_system(path: &Path) -> io::Result<()> {
    Ok(rustix::fs::syncfs(File::open(path)?)?)
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::MetadataExt;

    use super::*;

    #[test]
    fn a_leftover_gives_the_new_file_neither_content_nor_mode() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("keys.json");
        replace(&path, b"old").unwrap();
        fs::write(temporary_path(&path), "half of something longer").unwrap();
        replace_private(&path, b"new").unwrap();
        assert_eq!(fs::read(&path).unwrap(), b"new");
        assert_eq!(fs::metadata(&path).unwrap().mode() & 0o777, 0o600);
        assert_eq!(fs::read_dir(directory.path()).unwrap().count(), 1);
    }

    #[test]
    fn a_failed_write_keeps_the_old_content() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("state");
        replace(&path, b"old").unwrap();
        fs::create_dir(temporary_path(&path)).unwrap();
        assert!(replace(&path, b"new").is_err());
        assert_eq!(fs::read(&path).unwrap(), b"old");
    }

    #[test]
    fn a_failure_leaves_no_temporary_file() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("state");
        fs::create_dir(&path).unwrap();
        assert!(replace(&path, b"new").is_err());
        assert!(!temporary_path(&path).exists());
    }
}
