//! Lists the backups in a target, and chooses among them. It needs no swarm, so the command line uses it too.

use std::collections::{BTreeMap, BTreeSet};

use skep_api_base::http::time_parameter::parse_time;
use skep_backup::{Error, Progress, Snapshot, Target, TargetKey};
use skep_model::{BackupTarget, DataId, GroupVolume, Timestamp};
use skep_rest::{Backup, BackupRepository, from_rfc3339};

/// The shortest beginning of a backup's id that is accepted, as restic shows it.
const SHORT_ID: usize = 8;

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
            .map(|progress| progress.once_unlocked(|| place.open(key, &path)?.verify(progress)))
            .transpose()?
            .map_or(0, |it| it.bytes);
        Ok(())
    });
    if let Err(Error::FailedVerification { intact, .. }) = &done {
        for backup in &mut shown.backups {
            backup.damaged = !intact.contains(&backup.id);
        }
    }
    BackupRepository { path, error: done.err().map(|error| error.to_string()).unwrap_or_default(), ..shown }
}

/// The backups in one repository, oldest first. It blocks.
///
/// # Errors
/// If it cannot be read.
pub fn backups(place: &Target, key: &TargetKey, path: &str) -> Result<Vec<Backup>, Error> {
    let shown = place.open(key, path)?.snapshots()?.into_iter().map(|snapshot| Backup {
        manual: snapshot.is_manual(),
        dump: snapshot.is_dump(),
        damaged: false,
        first: snapshot.tags.iter().any(|tag| tag == Snapshot::FIRST),
        data_id: snapshot.tag(Snapshot::DATA).unwrap_or_default().to_owned(),
        swarm_id: snapshot.swarm().unwrap_or_default().to_owned(),
        id: snapshot.id,
        time: snapshot.time.to_string(),
        hostname: snapshot.hostname,
        size: snapshot.size_bytes,
        files: snapshot.files.unwrap_or_default(),
    });
    Ok(shown.collect())
}

pub(crate) fn has_id(backup: &Backup, start: &str) -> bool {
    start.len() >= SHORT_ID && backup.id.starts_with(start)
}

/// Whether a restore or a failover has taken the volume back to a time before this backup. To bring a lost volume back must not undo that.
pub(crate) fn was_left_behind(volume: &GroupVolume, backup: &Backup) -> bool {
    let last_good = volume.backup.succeeded_at;
    let is_of_earlier_branch = backup.data_id.parse().is_ok_and(|data| volume.data.supersedes(data));
    is_of_earlier_branch && last_good != Timestamp::NEVER && backup.origin().1 > last_good
}

/// The branches that a volume's data has had, as far as backups show them.
#[derive(Debug)]
pub(crate) struct Ancestry {
    present: DataId,
    branches: BTreeSet<u64>,
}

impl Ancestry {
    pub(crate) fn of<'b>(present: DataId, backups: impl Iterator<Item = &'b Backup>) -> Self {
        let saved = backups.filter_map(|backup| backup.data_id.parse::<DataId>().ok());
        let earlier = saved.filter(|data| present.supersedes(*data)).map(|data| data.branch);
        Self { present, branches: earlier.chain([present.branch]).collect() }
    }

    /// Whether the backup shows what the volume held at its time. The data that a restore sets aside keeps its id, and may be
    /// backed up as another volume. Such a backup is later than the beginning of the next branch.
    pub(crate) fn includes(&self, backup: &Backup) -> bool {
        let Ok(data) = backup.data_id.parse::<DataId>() else { return false };
        let next = self.branches.iter().find(|branch| **branch > data.branch);
        let was_set_aside = next.is_some_and(|began| Timestamp::from_nanos(*began) < backup.origin().1);
        self.present.is_or_supersedes(data) && !was_set_aside
    }
}

/// Whose data the backups under a volume's name may hold.
#[derive(Debug, Default)]
pub(crate) struct Histories {
    pub(crate) own: Vec<u64>,
    /// Those of the swarm's other volumes.
    pub(crate) others: Vec<u64>,
}

impl Histories {
    /// As [`choose`], but the volume's own backups come before those of an earlier one with its name. A first backup has
    /// hardly any data, so it comes last. That of another volume is only taken by its id.
    pub(crate) fn choose(&self, backups: &[Backup], at: &str, now: Timestamp) -> Result<Backup, String> {
        if let Some(backup) = backups.iter().find(|backup| has_id(backup, at)) {
            return Ok(backup.clone());
        }
        let mut classes = BTreeMap::<(bool, bool), Vec<Backup>>::new();
        for backup in backups {
            let history = backup.origin().0;
            let is_own = self.own.contains(&history);
            if is_own || !self.others.contains(&history) {
                classes.entry((backup.first, !is_own)).or_default().push(backup.clone());
            }
        }
        let chosen = classes.values().map(|class| choose(class, at, now).cloned());
        chosen.reduce(Result::or).unwrap_or_else(|| Err("no backup".into()))
    }

    /// Warns if the chosen backup has other data than the volume, although that has a backup of its own. Also if an
    /// earlier volume with this name has backups: the present one may be the blank that took its place.
    pub(crate) fn warning(&self, backups: &[Backup], chosen: &Backup) -> Option<String> {
        let is_own = |backup: &&Backup| self.own.contains(&backup.origin().0);
        if is_own(&chosen) {
            let is_earlier =
                |it: &&Backup| !is_own(it) && !it.data_id.is_empty() && !self.others.contains(&it.origin().0);
            let earlier = backups.iter().rfind(is_earlier)?;
            return Some(format!(
                "an earlier volume with this name has backups too. To restore its last one, use --at {:.SHORT_ID$}",
                earlier.id
            ));
        }
        let own = backups.iter().rfind(is_own).filter(|_| !chosen.data_id.is_empty())?;
        Some(format!(
            "backup {:.SHORT_ID$} is of another volume that had this name. For this volume's own backup, use --at {:.SHORT_ID$}",
            chosen.id, own.id
        ))
    }
}

/// The backup that a user means by an id, a time or an age; the newest if `at` is empty.
///
/// # Errors
/// What is missing, such as "no backup that old".
pub fn choose<'b>(backups: &'b [Backup], at: &str, now: Timestamp) -> Result<&'b Backup, String> {
    if let Some(backup) = backups.iter().find(|backup| has_id(backup, at)) {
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
        assert_eq!([chosen("1d"), chosen("2w")], [chosen("24h"), chosen("336h")]);
        assert!(
            chosen("100h").is_err()
                && chosen("cccccccc").is_err()
                && choose(&[], "", Timestamp::NEVER).is_err()
        );
    }

    #[test]
    fn a_volume_prefers_its_own_backups_unless_it_has_only_the_first() {
        let backup = |(data, first): (&str, bool)| Backup {
            id: data.repeat(3),
            data_id: data.into(),
            first,
            ..Backup::default()
        };
        let all = [("1.0", false), ("", false), ("2.0", false), ("1.1", true), ("3.0", false)].map(backup);
        let histories = Histories { own: vec![1], others: vec![3] };
        let chosen = |from: usize, at: &str| histories.choose(&all[from..], at, Timestamp::NEVER);
        for (from, at, wanted) in [(0, "", 0), (1, "", 2), (3, "", 3), (0, "3.03.03.0", 4)] {
            assert_eq!(chosen(from, at).unwrap(), all[wanted]);
        }
        assert!(chosen(4, "").is_err());
        assert!(histories.warning(&all, &all[2]).unwrap().ends_with("--at 1.11.11."));
        assert_eq!(histories.warning(&all[..2], &all[0]), None);
        assert!(histories.warning(&all[..3], &all[0]).unwrap().ends_with("--at 2.02.02."));
    }

    #[test]
    fn backups_of_data_that_was_set_aside_are_not_the_volumes() {
        let day = |number| format!("2026-01-0{number}T00:00:00Z");
        let since = |history, number| DataId { history, branch: from_rfc3339(&day(number)).as_nanos() };
        let (first, second, present) = (DataId { history: 7, branch: 0 }, since(7, 2), since(7, 5));
        let cases = [
            (first, 1, true),
            (first, 3, false),
            (second, 4, true),
            (second, 6, false),
            (present, 6, true),
            // It was set aside, and then moved.
            (since(7, 7), 8, false),
            (since(8, 2), 4, false),
        ];
        let backups = cases.map(|(data, number, _)| Backup {
            data_id: data.to_string(),
            time: day(number),
            ..Backup::default()
        });
        let ancestry = Ancestry::of(present, backups.iter());
        assert_eq!(backups.each_ref().map(|backup| ancestry.includes(backup)), cases.map(|case| case.2));
    }

    #[test]
    fn a_restore_leaves_the_later_backups_of_its_branch_behind() {
        let day = |number| format!("2026-01-0{number}T00:00:00Z");
        let mut volume = GroupVolume { data: "7.1".parse().unwrap(), ..GroupVolume::default() };
        volume.backup.succeeded_at = from_rfc3339(&day(2));
        for (data, number, wanted) in
            [("7.0", 2, false), ("7.0", 3, true), ("7.1", 4, false), ("8.0", 3, false)]
        {
            let backup = Backup { data_id: data.into(), time: day(number), ..Backup::default() };
            assert_eq!(was_left_behind(&volume, &backup), wanted, "{data} of day {number}");
        }
    }
}
