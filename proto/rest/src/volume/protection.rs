//! The copies, moves and restores of volumes. Docker's API does not have this. Times are RFC 3339, and empty for never.

use serde::{Deserialize, Serialize};

use crate::BackupStatus;

/// How a volume is protected, and what is being done with it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct VolumeProtection {
    /// The id of its group, which stays when it moves. Volumes that are mounted together have the same.
    #[serde(rename = "GroupID")]
    pub group_id: String,
    /// The schedule of its backups; empty if it has none.
    pub schedule: String,
    pub backup: BackupStatus,
    /// How far back a recovery from backups may take it. That is before its last backup if another volume of its tasks lacks that
    /// snapshot. Empty if it has no backup that a recovery would use.
    pub recovery_point: String,
    /// Why its backups would not outlast its node; empty if they would, or if that was not asked for.
    pub backup_flaw: String,
    pub copies_wanted: u32,
    pub copies: Vec<VolumeCopy>,
    pub auto_failover: bool,
    /// For how many milliseconds the last snapshot has frozen its containers.
    pub frozen_ms: u64,
    /// Whether its node is drained and it can be moved.
    pub leaving: bool,
    /// The current operation, or the last one.
    pub operation: Option<VolumeOperation>,
    /// What is wrong, each with its cause.
    pub problems: Vec<String>,
}

impl VolumeProtection {
    /// The recovery point, or else the time of its last backup.
    pub fn recovered_from(&self) -> &str {
        if self.recovery_point.is_empty() { &self.backup.last_success } else { &self.recovery_point }
    }
}

/// A copy on another node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct VolumeCopy {
    #[serde(rename = "NodeID")]
    pub node_id: String,
    /// Such as `ready` or `down`.
    pub node_state: String,
    pub hostname: String,
    /// It has everything that was written before; empty if it is not complete yet.
    pub time: String,
    /// Why it could not be renewed.
    pub error: String,
}

/// A move, failover or restore. It is also the answer to the calls that begin one, with only its id.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct VolumeOperation {
    #[serde(rename = "ID")]
    pub id: String,
    /// `move`, `failover` or `restore`.
    pub kind: String,
    /// What it is doing, or how it has ended.
    pub message: String,
    /// Of the current step.
    pub done_bytes: u64,
    pub total_bytes: u64,
    pub started_at: String,
    pub ended_at: String,
    /// The time of the copy or backup that it uses.
    pub data_at: String,
    /// Why it was given up.
    pub error: String,
    /// The hostname of the node that had the data before.
    pub from: String,
    /// That data is kept there in a volume whose name has this ending.
    pub kept_suffix: String,
}

/// The body of `POST /swarm/volumes/{name}/move`, `failover`, `restore`, `backup`, `keep` and `cancel`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct VolumeRequest {
    /// The replica, if several have a volume of this name.
    pub slot: Option<u32>,
    /// The name or id of the node that has the volume, if name and slot do not tell.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub from: String,
    /// The node that gets the data.
    pub node: String,
    /// Whether a failover may lose more than `max_loss`.
    pub force: bool,
    /// The name of the target for a backup or restore.
    pub target: String,
    /// A restore takes the last backup up to this time, or the one with this id.
    pub at: String,
    /// Other volumes of the same tasks that a restore takes back to the same time.
    pub others: Vec<String>,
    /// The name of a new volume to restore into.
    #[serde(rename = "As")]
    pub new_name: String,
    /// A volume whose files a restore takes in place of a backup's. It is on `node`, and stays as it is.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub source: String,
    /// The only file or directory to restore into the new volume.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub path: String,
}
