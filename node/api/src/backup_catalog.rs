//! Lists the backups in a target, and chooses among them. It needs no swarm, so the command line uses it too.

use skep_backup::{Error, Progress, Repository, Target, TargetKey};
use skep_model::{BackupTarget, Timestamp};
use skep_rest::{Backup, BackupRepository, from_rfc3339};

use crate::time_parameter::parse_time;

/// The shortest beginning of a backup's id that is accepted, as restic shows it.
pub(crate) const SHORT_ID: usize = 8;

/// The repositories of a volume, or all if its name is empty. With `verifying`, all their data is read. It blocks.
///
/// # Errors
/// If the target cannot be listed. Each repository carries its own error.
pub fn repositories(
    place: &Target,
    key: &TargetKey,
    volume: &str,
    verifying: Option<&Progress>,
) -> Result<Vec<BackupRepository>, Error> {
    let is_wanted =
        |path: &String| volume.is_empty() || BackupTarget::volume_of(path).is_some_and(|it| it.0 == volume);
    Ok(place
        .repositories()?
        .into_iter()
        .filter(is_wanted)
        .map(|path| read(place, key, path, verifying))
        .collect())
}

fn read(place: &Target, key: &TargetKey, path: String, verifying: Option<&Progress>) -> BackupRepository {
    let (volume, slot) =
        BackupTarget::volume_of(&path).map(|(name, slot)| (name.to_owned(), slot)).unwrap_or_default();
    let mut shown = BackupRepository {
        volume,
        slot,
        url: place.location().restic_url(&path),
        ..BackupRepository::default()
    };
    let done = backups(place, key, &path).and_then(|backups| {
        shown.backups = backups;
        shown.verified_bytes = verifying
            .map(|progress| open(place, key, &path)?.verify(progress))
            .transpose()?
            .map_or(0, |it| it.bytes);
        Ok(())
    });
    BackupRepository { path, error: done.err().map(|error| error.to_string()).unwrap_or_default(), ..shown }
}

pub(crate) fn open(place: &Target, key: &TargetKey, path: &str) -> Result<Repository, Error> {
    Repository::open(place.storage(path), &key.repository(path))
}

/// The backups in one repository, oldest first. It blocks.
///
/// # Errors
/// If it cannot be read.
pub fn backups(place: &Target, key: &TargetKey, path: &str) -> Result<Vec<Backup>, Error> {
    let shown = open(place, key, path)?.snapshots()?.into_iter().map(|snapshot| Backup {
        manual: snapshot.is_manual(),
        swarm_id: snapshot.swarm().unwrap_or_default().to_owned(),
        id: snapshot.id,
        time: snapshot.time.to_string(),
        hostname: snapshot.hostname,
        size: snapshot.size_bytes,
        files: snapshot.files.unwrap_or_default(),
    });
    Ok(shown.collect())
}

/// The backup that a user means by an id, a time or an age; the newest if `at` is empty.
///
/// # Errors
/// What is missing, such as "no backup that old".
pub fn choose<'b>(backups: &'b [Backup], at: &str, now: Timestamp) -> Result<&'b Backup, String> {
    if let Some(backup) = backups.iter().find(|backup| at.len() >= SHORT_ID && backup.id.starts_with(at)) {
        return Ok(backup);
    }
    if at.is_empty() || backups.is_empty() {
        return backups.last().ok_or_else(|| "no backup".into());
    }
    let limit = parse_time("at", at, now)
        .map_err(|_| format!("no backup {at} (give an id, a time, or an age like 2h)"))?;
    // Lists show whole seconds.
    let limit = if limit.as_nanos() % 1_000_000_000 == 0 {
        limit.plus(std::time::Duration::from_nanos(999_999_999))
    } else {
        limit
    };
    backups
        .iter()
        .rfind(|backup| from_rfc3339(&backup.time) <= limit)
        .ok_or_else(|| "no backup that old".into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_backup_is_chosen_by_its_id_or_as_the_last_one_up_to_a_time() {
        let backup = |id: &str, time: &str| Backup { id: id.into(), time: time.into(), ..Backup::default() };
        let all =
            [backup("aaaaaaaa11", "2026-01-01T03:00:00.5Z"), backup("bbbbbbbb22", "2026-01-02T03:00:00.5Z")];
        let [old, new] = [0, 1].map(|index| Ok(&all[index]));
        let chosen = |at| choose(&all, at, from_rfc3339("2026-01-02T12:00:00Z"));
        assert_eq!(
            [chosen(""), chosen("1h"), chosen("2026-01-02T03:00:00Z")],
            [new.clone(), new.clone(), new]
        );
        assert_eq!([chosen("aaaaaaaa"), chosen("10h")], [old.clone(), old]);
        assert!(
            chosen("100h").is_err()
                && chosen("cccccccc").is_err()
                && choose(&[], "", Timestamp::NEVER).is_err()
        );
    }
}
