//! Decides what becomes of old backups when there is a new one. Those with writes that the volume has lost stay, and are reported.

use skep_backup::{Error, Progress, Pruned, Repository, Retention, Snapshot, Upload};
use skep_model::{Generation, Lineage};

/// Where the data of a new backup comes from.
#[derive(Debug)]
pub(crate) struct Ancestry {
    pub(crate) lineage: Lineage,
    /// The id of the backup that the volume was restored from, if it was.
    pub(crate) restored_from: Option<String>,
}

fn generation_of(backup: &Snapshot) -> Option<Generation> {
    backup.tag(Snapshot::GENERATION).and_then(Generation::from_text)
}

/// Whether the volume had lost this generation when the backup was made.
fn lacks(backup: &Snapshot, generation: Generation) -> bool {
    let tags = backup.tags.iter().filter_map(|tag| tag.strip_prefix(Snapshot::LACKS));
    tags.filter_map(Generation::from_text).any(|first_lost| generation.includes(first_lost))
}

/// The backups with writes that the volume lacks. A restore ends its lineage, so each backup hands on what was lost before it.
fn with_lost_writes(earlier: &[Snapshot], ancestry: &Ancestry) -> Vec<Snapshot> {
    let Some(newest) = earlier.iter().max_by_key(|backup| backup.time) else { return Vec::new() };
    let restored = earlier.iter().find(|backup| ancestry.restored_from.as_ref() == Some(&backup.id));
    let is_lost = |old: &&Snapshot| {
        let Some(generation) = generation_of(old) else { return false };
        // The volume has all that the restored backup had.
        let witness = restored.filter(|restored| old.time <= restored.time).unwrap_or(newest);
        // Not `Lineage::includes`, which only guesses for the runs that it has forgotten.
        let is_ancestor = ancestry.lineage.runs.iter().any(|last| last.includes(generation));
        ancestry.lineage.has_lost(generation) || (!is_ancestor && lacks(witness, generation))
    };
    earlier.iter().filter(is_lost).cloned().collect()
}

/// Makes an upload a backup, and applies the retention to its history. Returns the backup, and why old ones stay, if so.
pub(crate) fn commit_and_expire(
    repository: &Repository,
    mut upload: Upload,
    ancestry: &Ancestry,
    keep: Option<Retention>,
    progress: &Progress,
) -> Result<(Snapshot, Option<String>), Error> {
    let lost = with_lost_writes(&upload.earlier, ancestry);
    let mut first_of_runs = Vec::from_iter(lost.iter().filter_map(generation_of));
    first_of_runs.sort();
    first_of_runs.dedup_by_key(|generation| generation.whole_run());
    for generation in first_of_runs {
        upload.add_tag(format!("{}{}", Snapshot::LACKS, generation.to_text()));
    }
    let saved = repository.commit(upload, progress)?.snapshot;
    let Some(keep) = keep else { return Ok((saved, advice(&lost))) };

    // The volume's former node may have finished another backup during the upload.
    let is_lost = |generation| lacks(&saved, generation) || ancestry.lineage.has_lost(generation);
    let counts =
        |old: &Snapshot| old.history() == saved.history() && !generation_of(old).is_some_and(is_lost);
    let expired = repository.apply_retention(&keep, &counts, progress);
    let problem = match unless_locked(expired) {
        Ok(()) => advice(&lost),
        Err(error @ Error::Refused(_)) => {
            Some(format!("{error}. For an append-only target, set \"keep: all\""))
        }
        Err(error) => Some(error.to_string()),
    };
    Ok((saved, problem))
}

fn advice(lost: &[Snapshot]) -> Option<String> {
    let reading = match lost.last()?.is_dump() {
        true => "skep backup cat ID",
        false => "skep volume restore --at ID --as NEW_NAME VOLUME",
    };
    let ids = Vec::from_iter(lost.iter().map(|old| format!("{:.8}", old.id))).join(" ");
    Some(format!(
        "the volume lacks the last writes in some of them, since a failover or because it has gone back to older data. Get what you \
         need with \"{reading}\", then run \"skep backup rm {ids}\""
    ))
}

/// Somebody who reads the backups only puts pruning off until the next one.
pub(crate) fn unless_locked(pruned: Result<Pruned, Error>) -> Result<(), Error> {
    match pruned {
        Ok(_) | Err(Error::Locked(_)) => Ok(()),
        Err(error) => Err(error),
    }
}

pub(crate) fn retention(keep: skep_model::Retention) -> Retention {
    let skep_model::Retention { last, hourly, daily, weekly, monthly, yearly } = keep;
    Retention { last, hourly, daily, weekly, monthly, yearly }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use skep_backup::{DirectoryStorage, SnapshotMetadata, TargetKey};
    use skep_model::DataId;

    use super::*;

    #[test]
    fn a_backup_with_lost_writes_is_reported_and_stays_until_it_is_restored() {
        let (target, source, progress) =
            (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap(), &Progress::default());
        std::fs::write(target.path().join("skep-target.json"), "").unwrap();
        let storage = Arc::new(DirectoryStorage::new(target.path(), "db"));
        let repository =
            Repository::open_or_create(storage, &TargetKey::generate().repository("db")).unwrap();
        let save = |(branch, run, number), keep, restored_from| {
            let generation = Generation { data: DataId { history: 7, branch }, run, number };
            let tags = vec![format!("{}{}", Snapshot::GENERATION, generation.to_text())];
            let about = SnapshotMetadata {
                time: jiff::Timestamp::now(),
                hostname: String::new(),
                name: "db".into(),
                tags,
            };
            let upload = repository.upload(source.path(), &about, progress).unwrap();
            let ancestry = Ancestry { lineage: Lineage { runs: vec![generation] }, restored_from };
            let (saved, advice) = commit_and_expire(&repository, upload, &ancestry, keep, progress).unwrap();
            (saved.id, advice)
        };
        let newest = Some(Retention { last: 1, ..Retention::default() });
        assert_eq!(save((0, 1, 1), newest, None).1, None);
        let (lost, _) = save((0, 1, 2), newest, None);
        let (manual, after_rollback) = save((0, 2, 1), None, None);
        assert!(after_rollback.as_ref().unwrap().contains(&lost[..8]));
        for number in [1, 2] {
            assert_eq!(save((8, 3, number), newest, Some(manual.clone())).1, after_rollback);
        }
        assert_eq!(repository.snapshots().unwrap()[0].id, lost);
        assert_eq!(save((9, 4, 1), newest, Some(lost)).1, None);
        assert_eq!(repository.snapshots().unwrap().len(), 1);
    }

    #[test]
    fn writes_stay_lost_when_the_lineage_has_forgotten_their_run() {
        let lost = Generation { data: DataId { history: 7, branch: 0 }, run: 1, number: 2 };
        let mut lineage = Lineage::default();
        (2..100).for_each(|run| lineage.advance(lost.data, run));
        let earlier = [Snapshot::GENERATION, Snapshot::LACKS].map(|tag| {
            let (id, time, hostname, size_bytes, files) = Default::default();
            Snapshot { id, time, hostname, tags: vec![format!("{tag}{}", lost.to_text())], size_bytes, files }
        });
        assert_eq!(with_lost_writes(&earlier, &Ancestry { lineage, restored_from: None }), earlier[..1]);
    }
}
