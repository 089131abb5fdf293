//! Reads the files that a one-time service mounts.

use std::fs::{self, Metadata};
use std::path::{Path, PathBuf};

use sha2::{Digest, Sha256};
use skep_files::PathWalk;
use skep_model::limits;

/// The extensions of the files in which migrations and seeds are written.
const SCRIPTS: &str = "cjs cql cs exs go java js mjs php pl py rb sh sql ts xml yaml yml";
/// The beginnings of the names of the directories in which tools keep them. Servers do write scripts, such as compiled templates,
/// but not there.
const MIGRATIONS: [&str; 5] = ["alembic", "changelog", "drizzle", "migrat", "sql"];

/// A path that a one-time service mounts.
#[derive(Debug)]
pub(super) struct Input {
    pub(super) path: PathBuf,
    /// Whether the service itself may write there.
    pub(super) is_writable: bool,
    /// The paths above or below it to which other services may write.
    pub(super) shared: Vec<PathBuf>,
}

impl Input {
    /// Its files and directories, always in the same order. What cannot be read is left out.
    pub(super) fn entries(&self) -> impl Iterator<Item = (PathBuf, Metadata)> {
        let mut walk = PathWalk::new(&self.path, "");
        std::iter::from_fn(move || {
            while let Some(entry) = walk.step() {
                if entry.name.ends_with(".git") {
                    continue;
                }
                // Only the path itself may be a link that is followed.
                let is_top = entry.name.as_os_str().is_empty();
                let metadata = if is_top { entry.path.metadata() } else { entry.path.symlink_metadata() };
                let Ok(metadata) = metadata else { continue };
                if metadata.is_dir() {
                    let _ = walk.enter(&entry);
                }
                return Some((entry.path, metadata));
            }
            None
        })
    }

    /// Whether a change of this entry may well come from another service.
    pub(super) fn may_be_written_by_others(&self, entry: &Path) -> bool {
        let above = self.path.parent().unwrap_or(&self.path);
        self.shared.iter().any(|shared| entry.starts_with(shared))
            && !is_migration(entry.strip_prefix(above).unwrap_or(entry))
    }
}

/// Leaves out what other services may write. Beyond the limit of what can be sent, files count by their sizes.
pub(super) fn digest_of(inputs: &[Input]) -> String {
    let (mut digest, mut bytes_left) = (Sha256::new(), limits::PROJECT_FILE_BYTES_MAX as u64);
    for input in inputs {
        for (path, metadata) in input.entries() {
            if metadata.is_dir() || input.may_be_written_by_others(&path) {
                continue;
            }
            digest.update(path.strip_prefix(&input.path).unwrap_or(&path).as_os_str().as_encoded_bytes());
            digest.update(format!("\0{}\0", metadata.len()));
            if metadata.is_file() && metadata.len() <= bytes_left {
                bytes_left -= metadata.len();
                digest.update(fs::read(&path).unwrap_or_default());
            }
        }
    }
    hex::encode(digest.finalize())
}

pub(super) fn is_script(path: &Path) -> bool {
    path.extension().is_some_and(|own| SCRIPTS.split(' ').any(|known| own == known))
}

fn is_migration(path: &Path) -> bool {
    let directories = path.parent().map(|parent| parent.to_string_lossy().to_lowercase()).unwrap_or_default();
    is_script(path) && MIGRATIONS.iter().any(|word| directories.split('/').any(|name| name.starts_with(word)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_checkout_of_the_same_files_has_the_same_digest() {
        let digest = |text: &str| {
            let directory = tempfile::tempdir().unwrap();
            fs::write(directory.path().join("V1.sql"), text).unwrap();
            digest_of(&[Input { path: directory.path().into(), is_writable: true, shared: Vec::new() }])
        };
        assert_eq!(digest("a"), digest("a"));
        assert_ne!(digest("a"), digest("b"));
    }
}
