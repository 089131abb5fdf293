//! How the data of a volume is protected: backups, copies on other nodes, failover.

use std::fmt;
use std::str::FromStr;
use std::time::Duration;

use crate::{Schedule, ServiceId, ServiceSpec, limits};

/// The protection of one volume of a service. It is no part of the task, so a change restarts nothing, unless it turns
/// the lease on or off.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct VolumePolicy {
    /// The volume's name as in the mount, templates included, or [`Self::ALL_DATA`].
    pub volume: String,
    pub backup: Option<Box<BackupPolicy>>,
    /// The number of other nodes that keep a copy.
    pub copies: u32,
    /// The time between two copies; the default if none.
    pub every: Option<Duration>,
    /// Whether the task starts elsewhere by itself when its node is lost. It then runs only under a lease.
    pub auto_failover: bool,
    /// A failover from an older copy is refused.
    pub max_loss: Option<Duration>,
    /// How long containers may be frozen for a snapshot; the default if none.
    pub freeze_limit: Option<Duration>,
}

/// When and where a volume is backed up.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct BackupPolicy {
    /// As in [`Schedule::cron`].
    pub cron: String,
    /// As in [`Schedule::zone`].
    pub zone: String,
    /// The name of the target; empty for the first one that was added.
    pub target: String,
    pub keep: Retention,
    /// A command that runs in the task before the snapshot, such as a dump.
    pub before: Vec<String>,
    /// A command that runs in the task. If there is one, the backup is its output, a *dump*, and not the volume's files.
    pub command: Vec<String>,
}

/// Which backups are kept: the last few, and the newest one of each of the last hours, days and so on that have one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct Retention {
    pub last: u32,
    pub hourly: u32,
    pub daily: u32,
    pub weekly: u32,
    pub monthly: u32,
    pub yearly: u32,
}

impl BackupPolicy {
    pub fn schedule(&self) -> Schedule {
        Schedule { cron: self.cron.clone(), zone: self.zone.clone(), ..Schedule::default() }
    }
}

impl VolumePolicy {
    /// In place of a name: its `backup` is for all data of the service that has no other.
    pub const ALL_DATA: &str = "*";

    pub fn is_for_all_data(&self) -> bool {
        self.volume == Self::ALL_DATA
    }

    /// The policy without automatic failover; none if it has neither copies nor backups.
    pub(super) fn without_lease(&self) -> Option<Self> {
        (self.copies > 0 || self.backup.is_some()).then(|| Self { auto_failover: false, ..self.clone() })
    }

    /// Takes the other's copies and backups, where those keep more.
    pub(super) fn raise_to(&mut self, other: &Self) {
        if other.copies > self.copies {
            self.copies = other.copies;
            self.every = other.every;
            self.max_loss = other.max_loss;
        }
        match (&mut self.backup, &other.backup) {
            (Some(backup), Some(other)) if other.keep.has_more_than(&backup.keep) => backup.keep = other.keep,
            (None, _) => self.backup.clone_from(&other.backup),
            _ => {}
        }
    }

    /// The time between two copies.
    pub fn copy_period(&self) -> Duration {
        self.every.unwrap_or(limits::COPY_PERIOD_DEFAULT)
    }

    /// How much a failover may lose; none if there is no limit.
    pub fn loss_limit(&self) -> Option<Duration> {
        let default = limits::MAX_LOSS_DEFAULT.max(self.copy_period().saturating_mul(2));
        self.max_loss.or(self.auto_failover.then_some(default))
    }
}

impl ServiceSpec {
    /// Whether its tasks run only while their node has a lease from the managers.
    pub fn is_leased(&self) -> bool {
        self.volume_policies.iter().any(|policy| policy.auto_failover)
    }

    /// The policy for the volume that has this name in this slot.
    pub fn volume_policy(&self, service: ServiceId, slot: u32, name: &str) -> Option<&VolumePolicy> {
        let is_for_volume = |policy: &&VolumePolicy| {
            self.expand_for_slot(service, slot, &policy.volume).as_deref() == Some(name)
        };
        self.volume_policies.iter().find(is_for_volume)
    }

    /// See [`VolumePolicy::ALL_DATA`].
    pub fn policy_for_all_data(&self) -> Option<&VolumePolicy> {
        self.volume_policies.iter().find(|policy| policy.is_for_all_data())
    }

    /// The backups of a volume that the slot uses: its own, or else those of the service.
    pub fn backup_policy(&self, service: ServiceId, slot: u32, name: &str) -> Option<&BackupPolicy> {
        let of_volume = self.volume_policy(service, slot, name).and_then(|policy| policy.backup.as_deref());
        of_volume.or_else(|| self.policy_for_all_data()?.backup.as_deref())
    }
}

impl Retention {
    /// Written `all`. Every version that knows retentions removes nothing with it.
    pub const ALL: Self = Self { last: u32::MAX, daily: u32::MAX, ..Self::NOTHING };
    const NOTHING: Self = Self { last: 0, hourly: 0, daily: 0, weekly: 0, monthly: 0, yearly: 0 };

    /// Each count, with the unit that users write after it.
    fn counts(&mut self) -> [(&'static str, &mut u32); 6] {
        let Self { last, hourly, daily, weekly, monthly, yearly } = self;
        [("", last), ("h", hourly), ("d", daily), ("w", weekly), ("m", monthly), ("y", yearly)]
    }

    /// Whether one of its counts is higher than the other's.
    pub fn has_more_than(mut self, other: &Self) -> bool {
        let mut other = *other;
        other != Self::ALL
            && self.counts().into_iter().zip(other.counts()).any(|((_, count), (_, other))| count > other)
    }

    /// Whether it keeps no backup at all.
    pub fn is_empty(&self) -> bool {
        *self == Self::NOTHING
    }
}

impl Default for Retention {
    /// The last ones are kept too, so that a backup after a mistake does not replace the one from just before it.
    fn default() -> Self {
        Self { last: 10, hourly: 24, daily: 7, weekly: 4, monthly: 6, yearly: 0 }
    }
}

impl fmt::Display for Retention {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        if *self == Self::ALL {
            return out.pad("all");
        }
        let mut retention = *self;
        let counts = retention.counts().into_iter().filter(|(_, count)| **count > 0);
        out.pad(&counts.map(|(unit, count)| format!("{count}{unit}")).collect::<Vec<_>>().join(" "))
    }
}

impl FromStr for Retention {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let wrong = || {
            format!(
                "'{text}' is not a retention: write counts like '7d 4w 6m', each unit once (h, d, w, m for months, y); \
                 a plain number keeps that many of the last backups, and 'all' every one"
            )
        };
        if text == "all" {
            return Ok(Self::ALL);
        }
        let mut keep = Self::NOTHING;
        for word in text.split([' ', ',']).filter(|word| !word.is_empty()) {
            let (number, unit) =
                word.split_at(word.find(|c: char| !c.is_ascii_digit()).unwrap_or(word.len()));
            let unset = keep.counts().into_iter().find(|(known, count)| *known == unit && **count == 0);
            let (_, count) = unset.ok_or_else(wrong)?;
            *count = number.parse().map_err(|_| wrong())?;
        }
        if keep.is_empty() { Err(wrong()) } else { Ok(keep) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lower_count_for_any_period_may_lose_backups() {
        let has_more =
            |one: &str, other: &str| one.parse::<Retention>().unwrap().has_more_than(&other.parse().unwrap());
        assert!(
            has_more("10", "1")
                && has_more("7d 6m", "30d")
                && !has_more("7d", "7d 4w")
                && !has_more("3", "3")
        );
    }

    #[test]
    fn a_retention_is_read_as_it_is_written() {
        for text in ["all", "7d 4w 6m", "3", "10 24h 1y"] {
            assert_eq!(text.parse::<Retention>().unwrap().to_string(), text);
        }
        for text in ["", "0d", "7d 8d", "d", "7days", "-1", "99999999999d"] {
            assert!(text.parse::<Retention>().is_err(), "{text}");
        }
    }
}
