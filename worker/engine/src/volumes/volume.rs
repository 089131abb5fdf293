//! One volume's record.

use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use skep_model::{Labels, VolumeMount};

use crate::error::EngineError;

/// Label of anonymous volumes, as in Docker.
const ANONYMOUS: &str = "com.docker.volume.anonymous";

/// One volume of the node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Volume {
    pub name: String,
    pub labels: Labels,
    /// Options of a mounted file system: `type`, `device` and `o`; empty for a plain directory.
    pub options: Labels,
    /// When it was made, nanoseconds since the epoch.
    pub created_ns: u64,
}

impl Volume {
    /// Marks the volume as anonymous.
    #[must_use]
    pub(crate) fn unnamed(mut self) -> Self {
        self.labels.insert(ANONYMOUS.into(), String::new());
        self
    }

    /// Fails for a volume whose data is on a file system of its own.
    pub(crate) fn check_plain(&self) -> Result<(), EngineError> {
        if self.options.is_empty() {
            return Ok(());
        }
        Err(EngineError::Invalid(format!(
            "volume {} has driver options: only volumes in the node's data directory can be copied, moved or restored",
            self.name
        )))
    }

    /// Whether the volume is anonymous: its name was generated.
    pub fn is_anonymous(&self) -> bool {
        self.labels.contains_key(ANONYMOUS)
    }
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
    digest.iter().map(|byte| format!("{byte:02x}")).collect()
}
