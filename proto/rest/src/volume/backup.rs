//! Backup targets and backups. Docker's API does not have this. Times are RFC 3339, and empty for never.

use serde::{Deserialize, Serialize};

use crate::known_time;

/// An entry of `GET /backups/targets`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct BackupTarget {
    pub name: String,
    #[serde(rename = "URL")]
    pub url: String,
    /// Whether it is the target of volumes that name none.
    pub default: bool,
    pub paused: bool,
    /// The backups of the swarm's own state.
    pub swarm: BackupStatus,
    /// How often it is verified: `daily`, `weekly`, `monthly` or `off`.
    pub verify: String,
    /// How that has gone.
    pub verified: BackupStatus,
}

/// The body of `POST /backups/targets`.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct BackupTargetCreate {
    /// `default` if empty.
    pub name: String,
    /// `s3://HOST/BUCKET[/PREFIX]`, the same with `s3+http://` or `s3+virtual://`, or an absolute path.
    #[serde(rename = "URL")]
    pub url: String,
    pub region: String,
    pub access_key: String,
    pub secret_key: String,
    /// Only for temporary credentials.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub session_token: String,
    /// The key of a target that has been used before.
    pub key: String,
    /// As in [`BackupTarget::verify`]. If empty, it stays as it is.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub verify: String,
}

/// The answer to `POST /backups/targets` and `GET /backups/targets/{name}/key`.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct BackupKey {
    pub name: String,
    /// Empty if the target had a key already, and it was not asked for.
    pub key: String,
    /// Whether it was added paused, because it holds the backups of another swarm.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub foreign: bool,
    /// What is damaged, if it was added paused because it does not show whose backups it holds.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub damage: String,
}

/// How the backups of a volume, or of the swarm's state, have gone.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct BackupStatus {
    /// The target of the last good one.
    pub target: String,
    /// The point in time that it shows.
    pub last_success: String,
    /// Whether a backup after that one was found damaged or missing.
    pub damaged: bool,
    /// Whether it is the output of a command.
    pub dump: bool,
    /// Whether it has no files.
    pub empty: bool,
    /// When the last attempt ended.
    pub last_attempt: String,
    /// Whether it failed.
    pub failed: bool,
    /// Why, or what else went wrong.
    pub error: String,
    /// Whether one was requested or is running.
    pub in_progress: bool,
    pub done_bytes: u64,
    pub total_bytes: u64,
}

/// An entry of `GET /backups` and `POST /backups/verify`: the backups of one volume in one target.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct BackupRepository {
    pub target: String,
    /// Empty for the swarm's state and images.
    pub volume: String,
    pub slot: u32,
    /// Its path in the target.
    pub path: String,
    /// What to give `restic -r`.
    #[serde(rename = "URL")]
    pub url: String,
    /// Oldest first.
    pub backups: Vec<Backup>,
    /// The bytes that a verification has read.
    pub verified_bytes: u64,
    /// Why it cannot be read, or what is damaged.
    pub error: String,
}

/// One backup: a snapshot, in restic's words.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Backup {
    #[serde(rename = "ID")]
    pub id: String,
    pub time: String,
    pub hostname: String,
    /// Of its files.
    pub size: u64,
    pub files: u64,
    /// Whether a user asked for it. No retention removes it then.
    pub manual: bool,
    /// The swarm whose state or images it holds, if that is known.
    #[serde(rename = "SwarmID")]
    pub swarm_id: String,
    /// The id of the volume's data, `HISTORY.BRANCH`, if that is known.
    #[serde(rename = "DataID")]
    pub data_id: String,
    /// Whether it was made right after the volume's first deployment.
    pub first: bool,
    /// Whether it is the output of a command, which `GET /backups/{id}/dump` returns.
    pub dump: bool,
    /// Whether this verification has found that it cannot be restored.
    pub damaged: bool,
}

impl Backup {
    /// The history of its data, or 0, and its time.
    pub fn origin(&self) -> (u64, skep_model::Timestamp) {
        (
            self.data_id.parse::<skep_model::DataId>().map_or(0, |id| id.history),
            crate::from_rfc3339(&self.time),
        )
    }
}

impl From<&skep_model::BackupState> for BackupStatus {
    fn from(state: &skep_model::BackupState) -> Self {
        Self {
            target: state.target.clone(),
            last_success: known_time(state.succeeded_at),
            damaged: state.intact_at.is_some(),
            last_attempt: known_time(state.tried_at),
            dump: state.is_dump,
            empty: state.is_empty,
            failed: state.failures > 0,
            error: state.error.clone(),
            in_progress: !state.requested.is_empty(),
            ..Self::default()
        }
    }
}

impl std::fmt::Debug for BackupTargetCreate {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_struct("BackupTargetCreate").field("name", &self.name).finish_non_exhaustive()
    }
}

impl std::fmt::Debug for BackupKey {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_struct("BackupKey").field("name", &self.name).finish_non_exhaustive()
    }
}
