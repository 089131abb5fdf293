//! The file beside a volume's data that says which restore or move has put it there.

use std::path::Path;

use serde::{Deserialize, Serialize};

use super::Volume;
use super::files::{read_json, write_synced};
use super::swap::Swap;
use crate::error::EngineError;

pub(super) const NAME: &str = "origin.json";

/// Where a volume's data came from. It is renamed together with the data, so it is there exactly if that is.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Origin {
    pub(crate) volume: Volume,
    /// The id of the order that installed it.
    pub(crate) order: String,
    /// The point in time of a promoted copy, or the id of a restored backup.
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
