//! What a container uses of its node and of other containers, as it is stored.

use std::os::linux::fs::MetadataExt;
use std::os::unix::fs::FileTypeExt;

use rustix::fs::{major, minor};
use serde::{Deserialize, Serialize};
use skep_keeper::config::{ContainerConfig, NodeNamespaces, Throttle};
use skep_model::DiskLimitKind;

use crate::error::EngineError;

/// [`HostSettings`] as stored on disk, as far as a start needs them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct StoredHostSettings {
    pub(crate) node_namespaces: NodeNamespaces,
    #[serde(rename = "later")]
    pub(crate) isolation: StoredIsolation,
    /// Whether other containers may share its memory.
    pub(crate) shareable: bool,
    /// Its domain name. Version 0.6 looks for that of a standalone container only here.
    pub(crate) domain: String,
    pub(crate) disks: Vec<StoredDisk>,
    /// The full names of devices that files of their vendors describe.
    pub(crate) vendor_devices: Vec<String>,
}

/// The fields of [`ContainerConfig`] with these names. Version 0.6 cannot read a record that has any other here.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct StoredIsolation {
    pub(crate) ipc_of: Option<String>,
    pub(crate) pid_of: Option<String>,
    pub(crate) node_cgroups: bool,
    pub(crate) oom_kill_disabled: bool,
}

/// A limit for a disk. Its numbers may change when the node restarts, so its path is stored.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct StoredDisk {
    path: String,
    kind: StoredKind,
    value: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum StoredKind {
    ReadBytes,
    WriteBytes,
    Reads,
    Writes,
    Weight,
}

impl StoredHostSettings {
    /// Adds them to the keeper's configuration for a start.
    ///
    /// # Errors
    /// When a disk is not there.
    pub(crate) fn complete(&self, mut config: ContainerConfig) -> Result<ContainerConfig, EngineError> {
        config.node_namespaces = self.node_namespaces;
        let StoredIsolation { ipc_of, pid_of, node_cgroups, oom_kill_disabled } = self.isolation.clone();
        config.ipc_of = ipc_of;
        config.pid_of = pid_of;
        config.node_cgroups = node_cgroups;
        config.oom_kill_disabled = oom_kill_disabled;
        for disk in &self.disks {
            let throttle = disk.throttle()?;
            match disk.kind {
                StoredKind::ReadBytes => config.resources.read_bps.push(throttle),
                StoredKind::WriteBytes => config.resources.write_bps.push(throttle),
                StoredKind::Reads => config.resources.read_iops.push(throttle),
                StoredKind::Writes => config.resources.write_iops.push(throttle),
                StoredKind::Weight => config.disk_weights.push(throttle),
            }
        }
        Ok(config)
    }
}

impl StoredDisk {
    pub(crate) fn of(disk: &skep_model::DiskLimit) -> Self {
        let kind = match disk.kind {
            DiskLimitKind::ReadBytes => StoredKind::ReadBytes,
            DiskLimitKind::WriteBytes => StoredKind::WriteBytes,
            DiskLimitKind::Reads => StoredKind::Reads,
            DiskLimitKind::Writes => StoredKind::Writes,
            DiskLimitKind::Weight => StoredKind::Weight,
        };
        Self { path: disk.path.clone(), kind, value: disk.value }
    }

    fn throttle(&self) -> Result<Throttle, EngineError> {
        match std::fs::metadata(&self.path) {
            Ok(metadata) if metadata.file_type().is_block_device() => {
                let number = metadata.st_rdev();
                Ok(Throttle { major: major(number), minor: minor(number), rate: self.value })
            }
            _ => Err(EngineError::Invalid(format!("{} is not a disk of this node", self.path))),
        }
    }
}

/// What is needed to create a container's process.
#[derive(Clone, Debug)]
pub(crate) struct Launch {
    /// The configuration for the keeper.
    pub(crate) config: ContainerConfig,
    /// What is looked up on the node and added to it each time.
    pub(crate) host_settings: StoredHostSettings,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_that_is_no_disk_is_named() {
        let disk = StoredDisk { path: "/dev/null".into(), kind: StoredKind::Reads, value: 1 };
        assert_eq!(disk.throttle().unwrap_err().to_string(), "/dev/null is not a disk of this node");
    }
}
