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
    /// The password of all repositories. It never leaves the managers.
    pub key: Content,
    /// Whether nothing is written to it. A restored swarm starts like this, because the original may still be running.
    pub paused: bool,
    /// The backups of the swarm's own state.
    pub swarm: BackupState,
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
}

impl BackupTarget {
    /// The path of the repository with the swarm's state and images.
    pub const SWARM_REPOSITORY: &str = "swarm";

    /// A target without keys. Its id follows from the name, so that no two have the same name.
    pub fn new(name: &str, url: &str) -> Self {
        let id = BackupTargetId::new(crate::ids::hashed(name.bytes()));
        let (meta, region, access_key, secret_key, key, paused, swarm) = Default::default();
        Self {
            id,
            meta,
            name: name.into(),
            url: url.into(),
            region,
            access_key,
            secret_key,
            key,
            paused,
            swarm,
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
        (self.tried_at, self.error) = (now, error.to_owned());
        if error.is_empty() {
            (self.target, self.succeeded_at, self.failures) = (target.to_owned(), at, 0);
        } else {
            self.failures = self.failures.saturating_add(1);
        }
    }

    /// When a failed backup is tried again: after a minute at first, and at least once an hour.
    pub fn retry_at(&self) -> Option<Timestamp> {
        let minutes = 1_u64 << self.failures.checked_sub(1)?.min(6);
        Some(self.tried_at.plus(std::time::Duration::from_mins(minutes.min(60))))
    }
}
