//! The steps of a backup, from the lock to the snapshot.

use std::ffi::CString;
use std::path::Path;

use jiff::Timestamp;
use rustix::fs::{AtFlags, CWD, FileType, statat};
use skep_files::{Cursor, Walk, WalkEvent};

use super::saver::{Saver, store};
use super::walk::{WalkResult, Walker};
use crate::format::{Id, SnapshotRecord, Summary, TEXT_BYTES, TEXTS, Time};
use crate::parallel::pipeline;
use crate::repository::{Files, Folder, Index, Lock, Packer, Snapshots, StoredSnapshot};
use crate::tags::history_in;
use crate::{Error, Progress, Repository, Result, Snapshot};

/// What a snapshot says about itself.
#[derive(Debug, Clone)]
pub struct SnapshotMetadata {
    pub time: Timestamp,
    pub hostname: String,
    /// The volume's name, which the top directory of the snapshot gets.
    pub name: String,
    pub tags: Vec<String>,
}

impl SnapshotMetadata {
    pub(super) fn checked_name(&self) -> Result<CString> {
        let mut texts = self.tags.iter().chain([&self.hostname, &self.name]);
        if self.tags.len() > TEXTS || texts.any(|text| text.len() >= TEXT_BYTES) {
            return Err(Error::Invalid(format!(
                "a backup has at most {TEXTS} tags, and its tags and names have less than {TEXT_BYTES} bytes"
            )));
        }
        let is_name = !["", ".", ".."].contains(&self.name.as_str()) && !self.name.contains('/');
        let name = CString::new(self.name.as_str()).ok().filter(|_| is_name);
        name.ok_or_else(|| Error::Invalid(format!("{:?} is not the name of a volume", self.name)))
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Saved {
    pub snapshot: Snapshot,
    /// The size of the new packs.
    pub added_bytes: u64,
}

/// The data of a backup that is not listed yet. If this is dropped, the next backup can use the data, and a prune removes it.
pub struct Upload {
    lock: Lock,
    record: SnapshotRecord,
    added_bytes: u64,
    /// The backups of the same history that were there when it began.
    pub earlier: Vec<Snapshot>,
}

impl Upload {
    pub fn add_tag(&mut self, tag: String) {
        self.record.tags.push(tag);
    }

    /// Of its files.
    pub fn size_bytes(&self) -> u64 {
        self.record.summary.as_ref().map_or(0, |summary| summary.total_bytes_processed)
    }
}

impl std::fmt::Debug for Upload {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_struct("Upload").field("added_bytes", &self.added_bytes).finish_non_exhaustive()
    }
}

impl Repository {
    /// Saves a directory that does not change meanwhile. A file whose inode, size, mtime and ctime are those in the
    /// newest snapshot of its history is not read. Sockets are left out.
    ///
    /// # Errors
    /// If anything cannot be read, stored or read back. Earlier backups stay as they were.
    pub fn backup(&self, source: &Path, about: &SnapshotMetadata, progress: &Progress) -> Result<Saved> {
        self.commit(self.upload(source, about, progress)?, progress)
    }

    /// The first step of [`Self::backup`], for callers that can tell only afterwards whether the directory has changed.
    ///
    /// # Errors
    /// As there.
    pub fn upload(&self, source: &Path, about: &SnapshotMetadata, progress: &Progress) -> Result<Upload> {
        let name = about.checked_name()?;
        let open =
            || Cursor::open(CWD, source).map_err(|error| Error::local("open", source.display(), error));
        let cursor = open()?;
        progress.start(measure(open()?, progress)?);
        self.upload_with(about, progress, |files, index, saver, parent| {
            Walker::new(files, index, saver, cursor).run(name, parent)
        })
    }

    /// `read` saves the blobs and trees. It gets the tree of the previous backup.
    pub(super) fn upload_with(
        &self,
        about: &SnapshotMetadata,
        progress: &Progress,
        read: impl for<'a> FnOnce(Files<'a>, &'a Index, Saver<'a>, Option<Id>) -> Result<WalkResult>,
    ) -> Result<Upload> {
        let backup_start = Time(Timestamp::now());
        let (lock, files) = (Lock::shared(self, progress)?, self.files(progress));
        let paths = vec![format!("/{}", about.name)];
        let mut stored = Snapshots::load(files)?.whole;
        stored.retain(|stored| history_in(&stored.record.tags) == history_in(&about.tags));
        let earlier = stored.iter().map(StoredSnapshot::describe).collect();
        let parent = stored.into_iter().rfind(|stored| stored.record.paths == paths);
        let index = Index::load(files)?;
        let packer = Packer::new(files);
        let walked = pipeline(
            |compressor, batch| store(files, &packer, compressor, batch),
            |submit| {
                read(
                    files,
                    &index,
                    Saver::new(&index, submit),
                    parent.as_ref().map(|parent| parent.record.tree),
                )
            },
        )?;
        let added_bytes = packer.finish()?;
        index.note_damage(files)?;

        let record = SnapshotRecord {
            time: Time(about.time),
            parent: parent.map(|parent| parent.id),
            tree: walked.tree,
            paths,
            hostname: about.hostname.clone(),
            tags: about.tags.clone(),
            program_version: concat!("skep ", env!("CARGO_PKG_VERSION")).into(),
            summary: Some(Summary {
                backup_start,
                backup_end: Time(Timestamp::now()),
                data_added_packed: added_bytes,
                total_files_processed: walked.files,
                total_bytes_processed: walked.bytes,
            }),
        };
        Ok(Upload { lock, record, added_bytes, earlier })
    }

    /// Makes an upload to this repository a backup.
    ///
    /// # Errors
    /// If its lock was lost, or the snapshot cannot be stored.
    pub fn commit(&self, upload: Upload, progress: &Progress) -> Result<Saved> {
        let Upload { lock, record, added_bytes, .. } = upload;
        let files = self.files(progress);
        // Without the lock, a prune may have removed blobs that this backup counts on.
        lock.confirm(files)?;
        let id = files.write_json(Folder::Snapshots, &record)?;
        Ok(Saved { snapshot: StoredSnapshot { id, record }.describe(), added_bytes })
    }
}

/// The sum of the lengths of all files. Errors are left to the backup itself, which knows their paths.
fn measure(cursor: Cursor, progress: &Progress) -> Result<u64> {
    let Ok(mut walk) = Walk::new(cursor) else { return Ok(0) };
    let mut bytes = 0u64;
    while let Ok(Some(step)) = walk.step() {
        progress.check()?;
        if let WalkEvent::File(name) = step
            && let Ok(found) = statat(walk.here(), &name, AtFlags::SYMLINK_NOFOLLOW)
            && FileType::from_raw_mode(found.st_mode) == FileType::RegularFile
        {
            bytes = bytes.saturating_add(found.st_size.cast_unsigned());
        }
    }
    Ok(bytes)
}
