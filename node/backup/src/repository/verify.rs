//! Reads and checks all that a repository holds.

use super::{Folder, Index, Lock, Snapshots, StoredSnapshot, Survey, adopt_packs, check_packs};
use crate::error::some_of;
use crate::{Error, Progress, Repository, Result};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Verified {
    pub snapshots: u64,
    pub packs: u64,
    /// The size of the packs.
    pub bytes: u64,
}

impl Repository {
    /// Whether a snapshot needs a pack that is missing or was found damaged. It does not read the data of files.
    ///
    /// # Errors
    /// If the target cannot be read.
    pub fn has_known_damage(&self, id: &str, progress: &Progress) -> Result<bool> {
        let files = self.files(progress);
        let id = Snapshots::resolve(files, id)?;
        let (record, index) = (files.read_json(Folder::Snapshots, id)?, Index::load(files)?);
        let lost =
            (0..index.entries.len()).filter(|at| index.pack(&index.entries[*at]).is_suspect()).collect();
        Ok(!Survey::new(files, &index, &lost).broken(&[StoredSnapshot { id, record }])?.is_empty())
    }

    /// Like `restic check --read-data`. Damaged packs get a note, so that the next backup stores their blobs again.
    ///
    /// # Errors
    /// [`Error::FailedVerification`] names the damaged files and the snapshots that they affect.
    pub fn verify(&self, progress: &Progress) -> Result<Verified> {
        let (lock, files) = (Lock::for_reading(self, progress)?, self.files(progress));
        self.check_config()?;
        let snapshots = Snapshots::load(files)?;
        let mut index = Index::load(files)?;
        let mut problems = Vec::new();
        if !self.has_key_file(files)? {
            problems.push(format!("{} is missing or changed", self.key_path()));
        }
        let changed = |folder: Folder, id| format!("{} is not as it was written", folder.path(id));
        problems.extend(snapshots.damaged.iter().map(|id| changed(Folder::Snapshots, *id)));
        problems.extend(
            index.files.iter().filter(|file| !file.is_readable).map(|file| changed(Folder::Index, file.id)),
        );
        problems.extend(index.missing.iter().map(|id| format!("{} is missing", Folder::Data.path(*id))));

        // Packs outside the index are those of a running or interrupted backup, unless a snapshot needs them.
        let mut findings = check_packs(files, &index, |pack| pack.file.is_some())?;
        problems.extend(findings.packs.iter().map(|at| changed(Folder::Data, index.packs[*at].id)));
        let mut broken = Survey::new(files, &index, &findings.entries).broken(&snapshots.whole)?;
        if !broken.is_empty() && index.packs.iter().any(|pack| pack.file.is_none()) {
            adopt_packs(files, &mut index)?;
            findings = check_packs(files, &index, |pack| pack.file.is_none() || pack.is_suspect())?;
            let before = broken.len();
            broken = Survey::new(files, &index, &findings.entries).broken(&snapshots.whole)?;
            problems.extend((broken.len() < before).then(|| "the index is incomplete".to_owned()));
        }
        broken.extend(snapshots.damaged.iter().map(|id| id.short()));
        if problems.is_empty() && broken.is_empty() {
            let sizes = || index.packs.iter().filter(|pack| pack.file.is_some()).map(|pack| pack.size_bytes);
            let snapshots = snapshots.whole.len() as u64;
            return Ok(Verified { snapshots, packs: sizes().count() as u64, bytes: sizes().sum() });
        }
        if lock.is_some() {
            // The damage matters more than a failure to note it.
            drop(index.note_damage(files));
        }
        let intact = snapshots.whole.iter().filter(|snapshot| !broken.contains(&snapshot.label()));
        Err(Error::FailedVerification {
            findings: report(&problems, &broken),
            intact: intact.map(|snapshot| snapshot.id.to_string()).collect(),
        })
    }
}

fn report(problems: &[String], broken: &[String]) -> String {
    let what =
        if problems.is_empty() { "data is missing or not valid".to_owned() } else { some_of(problems) };
    match broken {
        [] => format!("{what}; all backups can still be restored"),
        _ => format!("{what}; these backups cannot be restored: {}", some_of(broken)),
    }
}
