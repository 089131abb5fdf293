//! The file beside a volume's data that says which restore or move has put it there.

use std::fs;
use std::io;
use std::path::Path;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::Volume;
use super::swap::Swap;
use crate::error::EngineError;

pub(super) const NAME: &str = "origin.json";

/// Where a volume's data came from. It is renamed together with the data, so it is there exactly if that is.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Origin {
    pub(crate) volume: Volume,
    /// The id of the order that installed it.
    pub(crate) order: String,
    /// The point in time of a promoted copy.
    pub(crate) label: String,
    /// The new name of the volume that it replaced.
    pub(crate) aside: Option<String>,
    /// Set if the data belongs in a directory of the host.
    #[serde(default)]
    pub(super) swap: Option<Swap>,
}

impl Origin {
    /// `directory` is the one that contains `_data`.
    pub(crate) fn read(directory: &Path) -> Option<Self> {
        read_json(&directory.join(NAME))
    }

    pub(super) fn write(&self, directory: &Path) -> Result<(), EngineError> {
        write_synced(&directory.join(NAME), self)
    }
}

/// Whether the volume with this data directory was restored or moved here. Then it is empty only if its original was.
pub(crate) fn was_installed(data: &Path) -> bool {
    data.with_file_name(NAME).exists()
}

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
