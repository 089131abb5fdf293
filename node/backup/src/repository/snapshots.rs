//! The snapshots of a repository.

use jiff::Timestamp;

use super::{Files, Folder, Lock};
use crate::format::{Id, SnapshotRecord};
use crate::parallel::map;
use crate::{Error, Progress, Repository, Result};

/// One backup.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Snapshot {
    /// 64 hexadecimal digits. restic shows the first eight.
    pub id: String,
    pub time: Timestamp,
    pub hostname: String,
    pub tags: Vec<String>,
    /// The sum of the lengths of its files.
    pub size_bytes: u64,
    /// Entries other than directories. Older versions of restic do not record it.
    pub files: Option<u64>,
}

impl Repository {
    /// Oldest first. Those whose own file is damaged are left out; [`Self::verify`] names them.
    ///
    /// # Errors
    /// If the target cannot be read.
    pub fn snapshots(&self) -> Result<Vec<Snapshot>> {
        Ok(Snapshots::load(self.files(&Progress::default()))?
            .whole
            .iter()
            .map(StoredSnapshot::describe)
            .collect())
    }

    /// Removes one snapshot, also a damaged one. Its data stays until [`Self::prune`].
    ///
    /// # Errors
    /// [`Error::NoSnapshot`], [`Error::Locked`], or others if the target fails.
    pub fn forget(&self, id: &str, progress: &Progress) -> Result<()> {
        let (_lock, files) = (Lock::exclusive(self, progress)?, self.files(progress));
        files.delete(Folder::Snapshots, Snapshots::resolve(files, id)?)
    }
}

pub(crate) struct StoredSnapshot {
    pub(crate) id: Id,
    pub(crate) record: SnapshotRecord,
}

impl StoredSnapshot {
    pub(crate) fn describe(&self) -> Snapshot {
        let summary = self.record.summary.as_ref();
        Snapshot {
            id: self.id.to_string(),
            time: self.record.time.0,
            hostname: self.record.hostname.clone(),
            tags: self.record.tags.clone(),
            size_bytes: summary.map_or(0, |summary| summary.total_bytes_processed),
            files: summary.map(|summary| summary.total_files_processed),
        }
    }

    /// For messages.
    pub(crate) fn label(&self) -> String {
        format!("{} of {:.0}", self.id.short(), self.record.time.0)
    }
}

#[derive(Default)]
pub(crate) struct Snapshots {
    /// Oldest first.
    pub(crate) whole: Vec<StoredSnapshot>,
    pub(crate) damaged: Vec<Id>,
}

impl Snapshots {
    pub(crate) fn load(files: Files<'_>) -> Result<Self> {
        let read = |id| match files.read_json(Folder::Snapshots, id) {
            Err(error) if !error.is_damage() => Err(error),
            record => Ok((id, record.map(SnapshotRecord::limited))),
        };
        let mut all = Self::default();
        for (id, record) in map(files.ids(Folder::Snapshots)?, read)? {
            match record {
                Ok(record) => all.whole.push(StoredSnapshot { id, record }),
                Err(_) => all.damaged.push(id),
            }
        }
        let end = |record: &SnapshotRecord| record.summary.as_ref().map(|summary| summary.backup_end);
        all.whole.sort_by_key(|stored| (stored.record.time, end(&stored.record), stored.id));
        Ok(all)
    }

    /// The one snapshot whose id starts so.
    pub(crate) fn resolve(files: Files<'_>, start: &str) -> Result<Id> {
        let mut ids = files.ids(Folder::Snapshots)?;
        ids.retain(|id| !start.is_empty() && id.to_string().starts_with(start));
        match ids.as_slice() {
            [] => Err(Error::NoSnapshot(start.to_owned())),
            [id] => Ok(*id),
            _ => Err(Error::Invalid(format!("the ids of several backups start with {start}"))),
        }
    }
}
