//! The steps of applying a retention.

use std::collections::BTreeSet;

use super::plan::Plan;
use super::sweep::Sweep;
use crate::error::some_of;
use crate::format::Id;
use crate::parallel::map;
use crate::repository::{
    Files, Folder, Index, Lock, PackRange, Snapshots, StoredSnapshot, Survey, adopt_packs, check_packs,
};
use crate::{Error, Progress, Repository, Result, Retention, Snapshot};

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Pruned {
    /// The ids of the snapshots that were removed, oldest first.
    pub forgotten: Vec<String>,
    /// How many snapshots are left.
    pub kept: u64,
    pub freed_bytes: u64,
}

impl Repository {
    /// Prunes the snapshots that `counts` selects and the retention does not keep. Manual ones never count.
    ///
    /// # Errors
    /// As [`Self::prune`].
    pub fn apply_retention(
        &self,
        retention: &Retention,
        counts: &dyn Fn(&Snapshot) -> bool,
        progress: &Progress,
    ) -> Result<Pruned> {
        self.prune(
            &|all| retention.expired(all.iter().filter(|snapshot| !snapshot.is_manual() && counts(snapshot))),
            progress,
        )
    }

    /// Removes the snapshots whose ids `choose` returns, and the data that no other has. It also mends the
    /// index, and removes damaged packs whose blobs were stored again.
    ///
    /// # Errors
    /// [`Error::Locked`] while anything else uses the repository. [`Error::Damaged`] if a snapshot that would be kept
    /// is not whole: the older ones may then be the only good ones, so all stay.
    pub fn prune(
        &self,
        choose: &dyn Fn(&[Snapshot]) -> BTreeSet<String>,
        progress: &Progress,
    ) -> Result<Pruned> {
        prune_locked(self.files(progress), &Lock::exclusive(self, progress)?, choose)
    }
}

fn prune_locked(
    files: Files<'_>,
    lock: &Lock,
    choose: &dyn Fn(&[Snapshot]) -> BTreeSet<String>,
) -> Result<Pruned> {
    let snapshots = Snapshots::load(files)?;
    if !snapshots.damaged.is_empty() {
        return Err(held_back(&snapshots.damaged.iter().map(Id::short).collect::<Vec<_>>()));
    }
    let chosen = choose(&snapshots.whole.iter().map(StoredSnapshot::describe).collect::<Vec<_>>());
    let (old, kept): (Vec<_>, Vec<_>) =
        snapshots.whole.into_iter().partition(|stored| chosen.contains(&stored.id.to_string()));

    let pruning = Pruning { files, lock, kept: &kept, old: &old };
    let freed_bytes = match pruning.run(true) {
        Err(Error::Full(_)) => pruning.run(false),
        other => other,
    }?;
    let forgotten = old.iter().map(|stored| stored.id.to_string()).collect();
    Ok(Pruned { forgotten, kept: kept.len() as u64, freed_bytes })
}

struct Pruning<'a> {
    files: Files<'a>,
    lock: &'a Lock,
    kept: &'a [StoredSnapshot],
    old: &'a [StoredSnapshot],
}

impl Pruning<'_> {
    fn run(&self, may_repack: bool) -> Result<u64> {
        let mut index = Index::load(self.files)?;
        adopt_packs(self.files, &mut index)?;
        let result = self.needed(&index).and_then(|kept| {
            let sweep = Sweep { files: self.files, lock: self.lock, index: &index, kept: &kept };
            self.lock.confirm(self.files)?;
            sweep.delete(Folder::Snapshots, self.old.iter().map(|stored| stored.id))?;
            sweep.run(&Plan::new(&index, &kept, may_repack))
        });
        if result.as_ref().is_err_and(Error::is_damage) {
            drop(index.note_damage(self.files));
        }
        result
    }

    /// For each entry, whether it is the copy to keep of a used blob.
    fn needed(&self, index: &Index) -> Result<Vec<bool>> {
        let lost = check_packs(self.files, index, |pack| pack.is_suspect())?.entries;
        let mut survey = Survey::new(self.files, index, &lost);
        let broken = survey.broken(self.kept)?;
        if !broken.is_empty() {
            return Err(held_back(&broken));
        }
        let is_sure = |at: &usize| {
            let entry = &index.entries[*at];
            index.find(entry.blob.kind, entry.blob.id).len() == 1 && index.pack(entry).file.is_some()
        };
        let mut kept = vec![false; index.entries.len()];
        survey.used().filter(is_sure).for_each(|at| kept[at] = true);
        for at in map(survey.used().filter(|at| !is_sure(at)), |first| self.best_copy(index, &lost, first))? {
            kept[at] = true;
        }
        Ok(kept)
    }

    /// A copy is read before the others are given up, or before it enters the index.
    fn best_copy(&self, index: &Index, lost: &BTreeSet<usize>, first: usize) -> Result<usize> {
        let blob = index.entries[first].blob;
        let mut copies: Vec<usize> = index.find(blob.kind, blob.id).filter(|at| !lost.contains(at)).collect();
        let pack = |at: usize| index.pack(&index.entries[at]);
        copies.sort_by_cached_key(|at| (pack(*at).is_suspect(), pack(*at).file.is_none()));
        for at in copies {
            let entry = index.entries[at];
            if PackRange::read(self.files, index, &[entry])?.open(self.files.cipher, &entry.blob).is_some() {
                return Ok(at);
            }
            pack(at).suspect();
        }
        Err(Error::Damaged(format!("{} is not as it was written", Folder::Data.path(pack(first).id))))
    }
}

fn held_back(broken: &[String]) -> Error {
    let names = some_of(broken);
    Error::Damaged(format!(
        "old backups are kept, because these cannot be restored and must be removed first: {names}"
    ))
}
