//! The backups, copies and failover of a service's volumes. Docker does not have them.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use skep_model as model;

use super::nanos;
use crate::Unsupported;

/// The protection of one volume. Durations are in nanoseconds.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct VolumePolicy {
    /// The source of one of the service's mounts, or `*` for the backups of all its data.
    pub volume: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub backup: Option<BackupPolicy>,
    /// The number of other nodes that keep a copy.
    pub copies: u32,
    /// The time between two copies.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub every: Option<u64>,
    /// `auto`, or `manual`, which is the default.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub failover: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub max_loss: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub freeze_limit: Option<u64>,
}

/// When and where a volume is backed up.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct BackupPolicy {
    /// As in the schedule of a job.
    pub cron: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    pub zone: String,
    /// The name of the target; the first one if empty.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub target: String,
    /// The retention, like `7d 4w 6m`; the default if empty.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub keep: String,
    /// The command that runs in the task before each backup.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub before: Vec<String>,
    /// The command in the task whose output is the backup.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub command: Vec<String>,
}

impl From<&model::VolumePolicy> for VolumePolicy {
    fn from(policy: &model::VolumePolicy) -> Self {
        let backup = |backup: &model::BackupPolicy| BackupPolicy {
            cron: backup.cron.clone(),
            zone: backup.zone.clone(),
            target: backup.target.clone(),
            keep: if backup.keep == model::Retention::default() {
                String::new()
            } else {
                backup.keep.to_string()
            },
            before: backup.before.clone(),
            command: backup.command.clone(),
        };
        Self {
            volume: policy.volume.clone(),
            backup: policy.backup.as_deref().map(backup),
            copies: policy.copies,
            every: policy.every.map(nanos),
            failover: if policy.auto_failover { "auto".into() } else { String::new() },
            max_loss: policy.max_loss.map(nanos),
            freeze_limit: policy.freeze_limit.map(nanos),
        }
    }
}

impl TryFrom<VolumePolicy> for model::VolumePolicy {
    type Error = Unsupported;

    fn try_from(policy: VolumePolicy) -> Result<Self, Unsupported> {
        let backup = |BackupPolicy { cron, zone, target, keep, before, command }| {
            let keep = if keep.is_empty() { Ok(model::Retention::default()) } else { keep.parse() };
            let keep = keep.map_err(|reason| Unsupported::value("VolumePolicies.Backup.Keep", reason))?;
            Ok::<_, Unsupported>(Box::new(model::BackupPolicy { cron, zone, target, keep, before, command }))
        };
        if !matches!(policy.failover.as_str(), "" | "manual" | "auto") {
            let reason = format!("'{}' is not known: use auto or manual", policy.failover);
            return Err(Unsupported::value("VolumePolicies.Failover", reason));
        }
        Ok(Self {
            volume: policy.volume,
            backup: policy.backup.map(backup).transpose()?,
            copies: policy.copies,
            every: policy.every.map(Duration::from_nanos),
            auto_failover: policy.failover == "auto",
            max_loss: policy.max_loss.map(Duration::from_nanos),
            freeze_limit: policy.freeze_limit.map(Duration::from_nanos),
        })
    }
}
