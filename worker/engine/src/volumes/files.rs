//! Reads, replaces, renames and deletes the files and directories of volumes.

use std::path::Path;
use std::{fs, io};

use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::error::EngineError;

pub(super) fn read_json<T: DeserializeOwned>(path: &Path) -> Option<T> {
    serde_json::from_slice(&fs::read(path).ok()?).ok()
}

/// Replaces a JSON file, and returns when it is on disk.
pub(crate) fn write_synced(path: &Path, value: &impl Serialize) -> Result<(), EngineError> {
    let write = || -> io::Result<()> { skep_files::replace(path, &serde_json::to_vec(value)?) };
    write().map_err(EngineError::file(format!("write {}", path.display())))
}

/// Renames a file or directory, and returns when the new name is on disk.
pub(crate) fn rename_synced(from: &Path, to: &Path) -> Result<(), EngineError> {
    let renamed = skep_files::rename_synced(from, to);
    renamed.map_err(EngineError::file(format!("rename {} to {}", from.display(), to.display())))
}

pub(super) fn delete(path: &Path) -> Result<(), EngineError> {
    skep_files::remove(path).map_err(EngineError::file(format!("remove {}", path.display())))
}

/// The wanted name, or the first free one with a number after it.
pub(super) fn numbered(wanted: &str, is_free: impl Fn(&str) -> bool) -> String {
    let others = (2..).map(|number| format!("{wanted}-{number}"));
    std::iter::once(wanted.to_owned()).chain(others).find(|name| is_free(name)).unwrap_or_default()
}
