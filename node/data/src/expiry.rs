//! Decides what becomes of old backups when there is a new one. Those with writes that the volume has lost stay, and are reported.

use skep_backup::{Error, Progress, Pruned, Repository, Retention, Snapshot, Upload};
use skep_model::{Generation, Lineage};

/// Makes an upload a backup, and applies the retention to its history. Returns the backup, and why old ones stay, if so.
pub(crate) fn commit_and_expire(
    repository: &Repository,
    mut upload: Upload,
    lineage: &Lineage,
    keep: Option<Retention>,
    progress: &Progress,
) -> Result<(Snapshot, Option<String>), Error> {
    let is_lost = |old: &Snapshot| {
        let generation = old.tag(Snapshot::GENERATION).and_then(Generation::from_text);
        old.is_set_aside() || generation.is_some_and(|generation| lineage.has_lost(generation))
    };
    let mut lost = std::mem::take(&mut upload.earlier);
    lost.retain(is_lost);
    let saved = repository.commit(upload, progress)?.snapshot;
    // Without a retention, the target may be append-only.
    let Some(keep) = keep else { return Ok((saved, advice(&lost))) };

    let counts = |old: &Snapshot| old.history() == saved.history() && !is_lost(old);
    let expired = repository.apply_retention(&keep, &counts, progress).and_then(|pruned| {
        // The volume's lineage ends with its next restore, so the repository has to remember them.
        for old in lost.iter_mut().filter(|old| !old.is_manual()) {
            old.id = repository.set_aside(old, progress)?;
        }
        Ok(pruned)
    });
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
    fn a_backup_with_lost_writes_is_reported_and_outlasts_the_retention_and_a_later_restore() {
        let (target, source, progress) =
            (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap(), &Progress::default());
        std::fs::write(target.path().join("skep-target.json"), "").unwrap();
        let storage = Arc::new(DirectoryStorage::new(target.path(), "db"));
        let repository =
            Repository::open_or_create(storage, &TargetKey::generate().repository("db")).unwrap();
        let save = |(branch, run, number), keep| {
            let generation = Generation { data: DataId { history: 7, branch }, run, number };
            let tags = vec![format!("{}{}", Snapshot::GENERATION, generation.to_text())];
            let about = SnapshotMetadata {
                time: jiff::Timestamp::now(),
                hostname: String::new(),
                name: "db".into(),
                tags,
            };
            let upload = repository.upload(source.path(), &about, progress).unwrap();
            commit_and_expire(&repository, upload, &Lineage { runs: vec![generation] }, keep, progress)
                .unwrap()
                .1
        };
        let newest = Some(Retention { last: 1, ..Retention::default() });
        assert_eq!([save((0, 1, 1), newest), save((0, 1, 2), newest)], [None, None]);
        assert!(save((0, 2, 1), None).is_some());
        let (after_rollback, after_restore) = (save((0, 2, 2), newest), save((9, 3, 1), newest));
        let [lost, _] = <[Snapshot; 2]>::try_from(repository.snapshots().unwrap()).unwrap();
        assert!(lost.tags[0].ends_with("1/2") && after_rollback == after_restore);
        assert!(after_restore.unwrap().contains(&lost.id[..8]));
    }
}
