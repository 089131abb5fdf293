//! The ids of the volumes' data as they are stored and reported.

use std::collections::BTreeMap;
use std::path::Path;

use serde::{Deserialize, Serialize};
use skep_durable::Tree;
use skep_model::{DataId, NodeData};

use super::files::{read_json, write_synced};
use crate::error::EngineError;

/// The file beside `_data`.
const ID_FILE: &str = "id.json";

pub(crate) const NOTES_KEY: &[u8] = b"notes";

pub(crate) const REMOVED_MAX: usize = 256;

pub(crate) const REMOVED_FOR_NS: u64 = 7 * 24 * 3600 * 1_000_000_000;

/// The volumes at one moment.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct VolumeReport {
    /// Those that are not anonymous, sorted.
    pub(crate) names: Vec<String>,
    pub(crate) data: NodeData,
}

/// What is stored about data that has no volume.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct DataNotes {
    /// The ids that users have removed, and when; the newest last.
    pub(super) removed: Vec<(String, u64)>,
    /// The lineages of those that had snapshots, as text.
    #[serde(default)]
    pub(super) removed_lineages: BTreeMap<String, String>,
    /// The directories that become volumes once they are written, from when on a file counts, and when their last container was made.
    pub(super) directories: BTreeMap<String, (u64, u64)>,
}

impl DataNotes {
    pub(super) fn read(tree: &Tree) -> Result<Self, EngineError> {
        Ok(tree.get(NOTES_KEY)?.and_then(|bytes| serde_json::from_slice(&bytes).ok()).unwrap_or_default())
    }
}

/// `directory` is the one that contains `_data`.
pub(super) fn read_id(directory: &Path) -> Option<DataId> {
    read_json::<String>(&directory.join(ID_FILE))?.parse::<DataId>().ok().filter(|id| id.is_known())
}

pub(super) fn write_id(directory: &Path, id: DataId) -> Result<(), EngineError> {
    write_synced(&directory.join(ID_FILE), &id.to_string())
}
