//! One volume's record.

use std::fmt;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use skep_model::{DataId, Labels, Lineage, VolumeMount};

use crate::error::EngineError;

/// Label of anonymous volumes, as in Docker.
pub(crate) const ANONYMOUS: &str = "com.docker.volume.anonymous";

/// One volume of the node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Volume {
    pub name: String,
    pub labels: Labels,
    /// Options of a mounted file system: `type`, `device` and `o`; empty for a plain directory.
    pub options: Labels,
    /// When it was made, nanoseconds since the epoch.
    pub created_ns: u64,
    /// What the file beside its data said last.
    #[serde(default, with = "super::identity::as_text")]
    pub id: DataId,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) owner: Option<Owner>,
    /// Set while it belongs to a slot and has only the image's files.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) unwritten: Option<InitialContent>,
    /// Its previous name, which its directory may still have after a crash.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) renamed_from: Option<String>,
    /// The mount point of the disk where its files were last seen, unless that is the disk of the data directory.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) disk: Option<String>,
    /// The inode and birth time of the host's directory that it is bound to, as last seen.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) inode: Option<(u64, u64)>,
    /// Whether its options lead to anything but a directory on a disk of this host.
    #[serde(skip)]
    pub(crate) is_elsewhere: bool,
    /// Whether it is bound to a single file.
    #[serde(skip)]
    pub(crate) is_file: bool,
    /// What the file beside its data said last.
    #[serde(skip)]
    pub(crate) lineage: Lineage,
    /// The run of its next snapshots; none while its data is missing.
    #[serde(skip)]
    pub(crate) run: Option<u64>,
}

/// The slot and path that an anonymous volume belongs to.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Owner {
    pub(crate) service: String,
    pub(crate) slot: u32,
    pub(crate) target: String,
}

/// How a volume was filled.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct InitialContent {
    pub(crate) image_id: String,
    /// No file from the image has a later ctime.
    pub(crate) filled_ns: u64,
}

impl Volume {
    /// Marks the volume as anonymous.
    #[must_use]
    pub(crate) fn unnamed(mut self) -> Self {
        self.labels.insert(ANONYMOUS.into(), String::new());
        self
    }

    /// The host's directory that it is bound to, if any.
    pub fn directory(&self) -> Option<&str> {
        let is_bound = self.options.get("o")?.split(',').any(|word| matches!(word, "bind" | "rbind"));
        self.options.get("device").filter(|_| is_bound).map(String::as_str)
    }

    pub(crate) fn is_bound_to(&self, directory: &str) -> bool {
        self.directory().map(Path::new) == Some(Path::new(directory))
    }

    /// Whether it gets an id, and managers hear of it.
    pub(super) fn is_reported(&self) -> bool {
        !self.is_anonymous() || self.owner.is_some()
    }

    /// Fails unless its data is in the node's data directory or in a directory of the host.
    pub(crate) fn check_savable(&self) -> Result<(), EngineError> {
        match self.directory() {
            Some(path) if Path::new(path).is_file() => Err(EngineError::Invalid(format!(
                "volume {} is the single file {path}, and only directories can be saved or restored: mount its directory",
                self.name
            ))),
            Some(_) => Ok(()),
            None => self.check_plain(),
        }
    }

    /// Fails for a volume whose data is on a file system of its own.
    fn check_plain(&self) -> Result<(), EngineError> {
        if self.options.is_empty() {
            return Ok(());
        }
        Err(EngineError::Invalid(format!(
            "volume {} has driver options: only volumes in the node's data directory and directories of the host can be copied, \
             saved or restored",
            self.name
        )))
    }

    /// Whether the volume is anonymous: its name was generated.
    pub fn is_anonymous(&self) -> bool {
        self.labels.contains_key(ANONYMOUS)
    }
}

/// The options of a volume that is bound to a directory.
pub(crate) fn bind_options(directory: &str) -> Labels {
    [("type", "none"), ("o", "bind"), ("device", directory)]
        .map(|(key, value)| (key.to_owned(), value.to_owned()))
        .into()
}

/// The directory with a volume's data.
pub(crate) fn data_of(root: &Path, name: &str) -> PathBuf {
    root.join(name).join("_data")
}

/// The name of a mount's volume. An anonymous volume's name is derived from the container, so that another
/// attempt to create the container finds the same volume.
pub(crate) fn volume_name(container: &str, volume: &VolumeMount, target: &str) -> String {
    if !volume.name.is_empty() {
        return volume.name.clone();
    }
    let digest = Sha256::digest(format!("volume {container} {target}"));
    hex::encode(digest)
}

/// Knows which containers use a volume.
pub(crate) trait VolumeUsers: fmt::Debug + Send + Sync {
    /// Their ids, whether they run or not.
    fn of_volume(&self, name: &str) -> Vec<String>;

    /// The names of those that run or may run again.
    fn holding_volume(&self, name: &str) -> Vec<String>;
}
