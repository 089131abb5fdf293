//! A place for backups.

use crate::{BackupTargetId, Content, Meta, Timestamp};

/// A bucket or directory with one repository for each volume, and one for the swarm itself.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct BackupTarget {
    pub id: BackupTargetId,
    pub meta: Meta,
    pub name: String,
    /// An S3 URL or an absolute path.
    pub url: String,
    /// The S3 region; empty for the default.
    pub region: String,
    pub access_key: String,
    pub secret_key: Content,
    /// Empty unless the credentials are temporary.
    pub session_token: Content,
    /// The password of all repositories. It never leaves the managers.
    pub key: Content,
    /// Whether nothing is written to it. A restored swarm starts like this, because the original may still be running.
    pub paused: bool,
    /// The backups of the swarm's own state.
    pub swarm: BackupState,
    /// The days between two verifications by the leader; 0 for none.
    pub verify_days: u32,
    /// How they have gone.
    pub verified: BackupState,
}

/// How the backups of one thing have gone.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct BackupState {
    /// The target of the last good backup.
    pub target: String,
    /// The point in time that the last good backup shows.
    pub succeeded_at: Timestamp,
    /// When the last attempt ended.
    pub tried_at: Timestamp,
    /// Why it failed; empty if it did not.
    pub error: String,
    /// Number of attempts in a row that have failed.
    pub failures: u32,
    /// The target to which a user wants a backup now; empty if nobody waits.
    pub requested: String,
    /// The [`crate::DataId::history`] of the last good backup. After a restore, that is the one that was restored.
    pub history: u64,
    /// Its repository, if that does not follow from the volume's name and slot.
    pub repository: String,
    /// Whether it is the output of a command. No task can start from that.
    pub is_dump: bool,
    /// Whether it has no files.
    pub is_empty: bool,
    /// Set once it was found damaged or missing: the time of the newest one that is intact, or never. `succeeded_at` stays, so that
    /// a task whose node is lost waits for the operator, and does not start on older data or none.
    pub intact_at: Option<Timestamp>,
}

impl BackupTarget {
    /// The path of the repository with the swarm's state and images.
    pub const SWARM_REPOSITORY: &str = "swarm";

    /// A target without keys. Its id follows from the name, so that no two have the same name.
    pub fn new(name: &str, url: &str) -> Self {
        let id = BackupTargetId::new(crate::base::hashed(name.bytes()));
        Self {
            id,
            meta: Meta::default(),
            name: name.into(),
            url: url.into(),
            region: String::new(),
            access_key: String::new(),
            secret_key: Content::default(),
            key: Content::default(),
            paused: false,
            swarm: BackupState::default(),
            session_token: Content::default(),
            verify_days: 0,
            verified: BackupState::default(),
        }
    }

    /// The path of the repository for the volume of one slot. Stored backups depend on the result.
    pub fn repository(volume: &str, slot: u32) -> String {
        format!("volumes/{volume}/{slot}")
    }

    /// The volume and slot of such a path.
    pub fn volume_of(repository: &str) -> Option<(&str, u32)> {
        let (volume, slot) = repository.strip_prefix("volumes/")?.split_once('/')?;
        Some((volume, slot.parse().ok()?))
    }
}

impl BackupState {
    /// Notes the end of an attempt to save the data as it was `at` that time. `error` is empty after a success.
    pub fn ended(&mut self, target: &str, at: Timestamp, error: &str, now: Timestamp) {
        self.tried_at = now;
        self.error = error.to_owned();
        if error.is_empty() {
            self.target = target.to_owned();
            self.succeeded_at = at;
            self.intact_at = None;
            self.failures = 0;
        } else {
            self.failures = self.failures.saturating_add(1);
        }
    }

    /// The point in time to which the data can be restored, as far as is known.
    pub fn restorable_at(&self) -> Timestamp {
        self.intact_at.unwrap_or(self.succeeded_at)
    }

    /// Notes which backups a verification has found intact, each with its history and time.
    pub fn note_intact(&mut self, intact: &[(u64, Timestamp)]) {
        let usable =
            intact.iter().filter(|(history, at)| self.matches_history(*history) && *at <= self.succeeded_at);
        let newest = usable.map(|&(_, at)| at).max().unwrap_or_default();
        self.intact_at = (newest < self.succeeded_at).then_some(newest);
    }

    /// What to report if the last good backup is not among these, each with its history and time.
    pub fn missing_from(&self, backups: &[(u64, Timestamp)]) -> Option<String> {
        let is_there =
            backups.iter().any(|&(history, at)| self.matches_history(history) && at >= self.succeeded_at);
        if is_there || self.succeeded_at == Timestamp::NEVER {
            return None;
        }
        let at = self.succeeded_at.to_rfc3339();
        Some(format!("the backup of {at} is missing: something else has deleted it"))
    }

    /// Goes back to an earlier backup if the last good one is among those that are `gone`.
    pub fn removed(&mut self, gone: &[(u64, Timestamp)], left: &[(u64, Timestamp)]) {
        if gone.iter().any(|&(history, at)| self.matches_history(history) && at == self.succeeded_at) {
            let earlier = left
                .iter()
                .filter(|(history, at)| self.matches_history(*history) && *at <= self.succeeded_at);
            self.succeeded_at = earlier.map(|&(_, at)| at).max().unwrap_or_default();
        }
        if let Some(intact_at) = self.intact_at {
            self.note_intact(&Vec::from_iter(left.iter().copied().filter(|(_, at)| *at <= intact_at)));
        }
    }

    /// Version 0.4.0 recorded no history, so its backups count for any.
    fn matches_history(&self, history: u64) -> bool {
        history == self.history || history == 0
    }

    /// When a failed backup is tried again: after a minute at first, and at least once an hour.
    pub fn retry_at(&self) -> Option<Timestamp> {
        let minutes = 1_u64 << self.failures.checked_sub(1)?.min(6);
        Some(self.tried_at.plus(std::time::Duration::from_mins(minutes.min(60))))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_backup_of_other_data_does_not_replace_the_last_one() {
        let at = Timestamp::from_nanos;
        let mut state = BackupState { history: 7, succeeded_at: at(3), ..BackupState::default() };
        let left = [(7, at(1)), (8, at(2)), (8, at(4))];
        state.removed(&[(8, at(3))], &left);
        assert!(state.missing_from(&left).is_some());
        state.removed(&[(7, at(3))], &left);
        assert_eq!((state.succeeded_at, state.missing_from(&left)), (at(1), None));
    }

    #[test]
    fn a_damaged_backup_does_not_count_until_it_is_replaced_or_removed() {
        let [first, second, third] = [1, 2, 3].map(Timestamp::from_nanos);
        let mut state = BackupState { history: 7, succeeded_at: second, ..BackupState::default() };
        state.note_intact(&[(8, second)]);
        assert_eq!((state.restorable_at(), state.succeeded_at), (Timestamp::NEVER, second));
        state.note_intact(&[(7, first)]);
        assert_eq!(state.restorable_at(), first);

        let mut replaced = state.clone();
        replaced.ended("s3", third, "", third);
        assert_eq!(replaced.restorable_at(), third);
        state.removed(&[(7, second)], &[(7, first)]);
        assert_eq!((state.intact_at, state.succeeded_at), (None, first));
    }
}
