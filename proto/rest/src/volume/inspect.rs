//! Requests and answers about volumes.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::Unsupported;

/// A volume on a node.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Volume {
    pub name: String,
    /// `local`.
    pub driver: String,
    /// The path of its data on the node.
    pub mountpoint: String,
    /// When it was created, RFC 3339.
    pub created_at: String,
    pub labels: Option<BTreeMap<String, String>>,
    /// `local`.
    pub scope: String,
    /// Options of the driver: `type`, `device`, `o`. With them, the volume mounts something from elsewhere.
    pub options: Option<BTreeMap<String, String>>,
    /// Its size; only in the answer to `GET /system/df`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub usage_data: Option<VolumeUsage>,
}

/// How much a volume holds, and how many containers use it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct VolumeUsage {
    /// Bytes of its files.
    pub size: u64,
    /// Number of containers.
    pub ref_count: u64,
}

/// The answer to `GET /volumes`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Volumes {
    /// The volumes, sorted by name.
    pub volumes: Option<Vec<Volume>>,
    /// Always empty.
    pub warnings: Option<Vec<String>>,
}

/// The body of `POST /volumes/create`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct VolumeCreate {
    /// Its name; chosen by the node if empty.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub name: String,
    /// `local`, or empty.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub driver: String,
    /// Options of the driver: `type`, `device`, `o`. With them, the volume mounts something from elsewhere.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub driver_opts: Option<BTreeMap<String, String>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub labels: Option<BTreeMap<String, String>>,
    /// Makes it the anonymous volume of a slot. Docker does not have this field.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub owner: Option<VolumeOwner>,
}

/// A path in the containers of one slot. The service need not exist yet.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct VolumeOwner {
    pub service: String,
    pub slot: u32,
    pub target: String,
}

/// The body of `POST /stacks/{name}/volumes/remove` and `/plan`. Their answer lists [`SwarmVolume`]s, with a warning for each
/// that is kept.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct StackVolumes {
    /// The names of volumes, which may be templates.
    pub names: Vec<String>,
    /// The full names of the services whose anonymous volumes are meant.
    pub services: Vec<String>,
}

/// The answer to `POST /volumes/prune`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct VolumesPruned {
    /// The names of the removed volumes.
    pub volumes_deleted: Option<Vec<String>>,
    /// Number of bytes freed.
    pub space_reclaimed: u64,
}

impl VolumeCreate {
    /// Checks that this version supports the request.
    ///
    /// # Errors
    /// An error that names the unsupported field.
    pub fn refuse_unknown(&self) -> Result<(), Unsupported> {
        if !matches!(self.driver.as_str(), "" | "local") {
            let reason = format!("'{}' is not a supported volume driver: use local", self.driver);
            return Err(Unsupported::value("Driver", reason));
        }
        if self.owner.as_ref().is_some_and(|it| {
            self.name.is_empty() || it.service.is_empty() || it.slot == 0 || !it.target.starts_with('/')
        }) {
            return Err(Unsupported::value(
                "Owner",
                "give the volume's name, a service, a slot from 1 and an absolute path",
            ));
        }
        Ok(())
    }
}

/// Where one slot of a service has the data of a volume: an entry of the answer to `GET /swarm/volumes`. A volume that
/// no service has used has no service, slot and task.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct SwarmVolume {
    pub name: String,
    /// The node with the data.
    #[serde(rename = "NodeID")]
    pub node_id: String,
    pub hostname: String,
    /// Its state, or `removed`.
    pub node_state: String,
    /// Whether nothing is lost with its node: the files are on a shared file system or in memory, or were never written.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub dispensable: bool,
    /// The name of the service.
    pub service: String,
    /// Whether that service still has the slot and mounts the volume.
    pub in_use: bool,
    /// Whether it stands for a path outside the project that the service mounts. Drains and failovers leave it behind, so it
    /// does not count as in use.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub host_path: bool,
    /// The image of the last release that has worked with the data.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub image: String,
    pub slot: u32,
    /// The identity of the data; empty while it is unknown.
    #[serde(rename = "DataID", skip_serializing_if = "String::is_empty")]
    pub data_id: String,
    /// The host's directory that has the files, unless they are in the node's data directory.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub directory: String,
    /// The stack whose file has named that directory.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub stack: String,
    /// What that file calls it, such as `./data`. Empty if an older client has deployed it.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub path_in_file: String,
    /// The path in the container, if the volume is anonymous.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub target: String,
    /// The last task that was given the volume.
    #[serde(rename = "TaskID")]
    pub task_id: String,
    /// Set if the slot has left newer data on another node.
    pub warning: String,
    /// Whether it is to have backups and its task runs, but it is too new to have its `protection`.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub pending: bool,
    /// None if it has no policy, and was not moved, saved or restored.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub protection: Option<crate::VolumeProtection>,
}
