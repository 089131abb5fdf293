//! The JSON of the config, of index files and of snapshots.

use serde::{Deserialize, Serialize};

use super::text::or_empty;
use super::{Id, PackRecord, Time};

/// How many tags or paths a snapshot has at most, and how long each is.
pub(crate) const TEXTS: usize = 32;
pub(crate) const TEXT_BYTES: usize = 512;

#[derive(Serialize, Deserialize)]
pub(crate) struct Config {
    pub(crate) version: u32,
    id: Id,
    chunker_polynomial: String,
}

impl Config {
    pub(crate) const VERSION: u32 = 2;

    pub(crate) fn new(id: Id) -> Self {
        // Only restic cuts files by the polynomial. It must be irreducible and of degree 53.
        Self { version: Self::VERSION, id, chunker_polynomial: "39fbe76f279789".into() }
    }
}

#[derive(Default, Serialize, Deserialize)]
pub(crate) struct IndexRecord {
    #[serde(deserialize_with = "or_empty")]
    pub(crate) packs: Vec<PackRecord>,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct SnapshotRecord {
    pub(crate) time: Time,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) parent: Option<Id>,
    pub(crate) tree: Id,
    #[serde(default, deserialize_with = "or_empty")]
    pub(crate) paths: Vec<String>,
    #[serde(default)]
    pub(crate) hostname: String,
    #[serde(default, skip_serializing_if = "Vec::is_empty", deserialize_with = "or_empty")]
    pub(crate) tags: Vec<String>,
    #[serde(default)]
    pub(crate) program_version: String,
    /// restic writes it since version 0.17.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) summary: Option<Summary>,
}

impl SnapshotRecord {
    /// Cuts its texts to what a real one has, so that a list of forged ones cannot fill the memory.
    pub(crate) fn limited(mut self) -> Self {
        let limit = |text: &String| text[..text.floor_char_boundary(TEXT_BYTES)].to_owned();
        self.paths = self.paths.iter().take(TEXTS).map(limit).collect();
        self.tags = self.tags.iter().take(TEXTS).map(limit).collect();
        (self.hostname, self.program_version) = (limit(&self.hostname), limit(&self.program_version));
        self
    }
}

#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Summary {
    pub(crate) backup_start: Time,
    pub(crate) backup_end: Time,
    pub(crate) data_added_packed: u64,
    pub(crate) total_files_processed: u64,
    pub(crate) total_bytes_processed: u64,
}
