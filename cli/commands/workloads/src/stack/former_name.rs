//! Remembers which stack was deployed from a directory, so that renaming that does not start the project again without its data.
//!
//! A directory is known by its inode and its birth time: a rename keeps both, and a copy, which is another project, has neither.

use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::time::UNIX_EPOCH;

use skep_client::config_directory;

fn note_of(directory: &Path) -> Option<PathBuf> {
    let found = directory.metadata().ok()?;
    let born = found.created().ok()?.duration_since(UNIX_EPOCH).ok()?.as_nanos();
    Some(config_directory()?.join("projects").join(format!("{}-{born}", found.ino())))
}

/// The stack that this directory has named, if it names another one now.
pub(crate) fn former_name(directory: &Path, name: &str) -> Option<String> {
    fs::read_to_string(note_of(directory)?).ok().filter(|former| !former.is_empty() && former != name)
}

/// Without the note, a renamed directory is a new project, as for Compose.
pub(crate) fn remember_name(directory: &Path, name: &str) {
    let Some(note) = note_of(directory) else { return };
    let _ = note.parent().map_or(Ok(()), fs::create_dir_all).and_then(|()| fs::write(&note, name));
}
