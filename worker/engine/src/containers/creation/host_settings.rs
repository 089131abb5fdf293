//! What ties a container to its node and to other containers there.

use std::os::linux::fs::MetadataExt;
use std::os::unix::fs::FileTypeExt;

use rustix::fs::{major, minor};
use serde::{Deserialize, Serialize};
use skep_keeper::config::{
    ContainerConfig, DeviceKind as KeeperKind, DeviceRule as KeeperRule, LaterSettings, NodeNamespaces,
    Seccomp, SeccompProfile, Throttle,
};
use skep_keeper::runtime::check_profile;
use skep_model::{DeviceKind, DeviceRule, DiskLimitKind, HostSettings, Neighbours, SharedMemory};

use crate::containers::Containers;
use crate::containers::model::state::Phase;
use crate::error::EngineError;
use crate::host::facts::read_host_facts;

/// Where the kernel keeps the domain name that belongs to a host name.
const DOMAIN: &str = "kernel.domainname";

/// [`HostSettings`] as stored on disk, as far as a start needs them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct StoredHostSettings {
    /// The keeper's part. Its own configuration is stored without it.
    node_namespaces: NodeNamespaces,
    later: LaterSettings,
    /// Whether other containers may share its memory.
    shareable: bool,
    /// Its domain name. Records of earlier versions have it only here.
    pub(crate) domain: String,
    disks: Vec<StoredDisk>,
    /// The full names of devices that files of their vendors describe.
    pub(super) vendor_devices: Vec<String>,
}

/// A limit for a disk. Its numbers may change when the node restarts, so its path is stored.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct StoredDisk {
    path: String,
    kind: StoredKind,
    value: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum StoredKind {
    ReadBytes,
    WriteBytes,
    Reads,
    Writes,
    Weight,
}

impl Containers {
    /// The record of a container's host settings. Other containers are stored by their ids, so that they are found even
    /// if they get other names.
    ///
    /// # Errors
    /// When a container is not there or does not share, or this node cannot do what is wanted.
    pub(super) fn host_settings(
        &self,
        host_settings: &HostSettings,
        neighbours: &Neighbours,
        config: &mut ContainerConfig,
    ) -> Result<StoredHostSettings, EngineError> {
        // Without `..`, so that a new setting does not compile until it is passed on.
        let HostSettings {
            seccomp_profile,
            node_cgroups,
            domain,
            device_rules,
            vendor_devices,
            disks,
            oom_kill_disabled,
            // They are in the configuration already.
            shares: _,
            masked_paths: _,
            readonly_paths: _,
        } = host_settings;
        let id = |name: &String| Ok::<_, EngineError>(self.table.find(name)?.info.id.clone());
        let ipc_of = match &neighbours.memory {
            SharedMemory::Container(other) => Some(self.shareable(other)?),
            SharedMemory::Private | SharedMemory::Shareable => None,
        };
        if *oom_kill_disabled && read_host_facts().cgroup_version == 2 {
            let reason = "this node has control groups of version 2, which cannot turn off the out-of-memory killer: use \
                          --oom-score-adj -1000, which lets it kill other processes first";
            return Err(EngineError::Invalid(reason.into()));
        }
        if let Some(text) = seccomp_profile {
            let refused = |failure: skep_keeper::Failure| EngineError::Invalid(failure.message);
            config.seccomp = Seccomp::Profile(Box::new(SeccompProfile::read(text).map_err(refused)?));
            check_profile(config).map_err(refused)?;
        }
        if !domain.is_empty() {
            config.sysctls.entry(DOMAIN.into()).or_insert_with(|| domain.clone());
        }
        config.resources.device_rules.extend(device_rules.iter().flat_map(rules));
        let vendor_devices = self.cdi.names(vendor_devices)?;
        // The same happens at each start. A container that could never start is not created.
        self.cdi.add(&vendor_devices, &mut config.clone())?;
        let stored = StoredHostSettings {
            node_namespaces: config.node_namespaces,
            later: LaterSettings {
                ipc_of,
                pid_of: neighbours.pid_of.as_ref().map(id).transpose()?,
                node_cgroups: *node_cgroups,
                oom_kill_disabled: *oom_kill_disabled,
                ..LaterSettings::default()
            },
            shareable: neighbours.memory == SharedMemory::Shareable,
            domain: domain.clone(),
            disks: disks.iter().map(StoredDisk::of).collect(),
            vendor_devices,
        };
        stored.complete(config.clone())?;
        Ok(stored)
    }

    fn shareable(&self, other: &str) -> Result<String, EngineError> {
        let found = self.table.find(other)?;
        let record = found.info.standalone.as_ref();
        if record.is_some_and(|record| record.host_settings.shareable) {
            return Ok(found.info.id.clone());
        }
        Err(EngineError::State(format!(
            "container {} does not share its memory: create it with --ipc shareable",
            found.info.name
        )))
    }

    /// Checks that the containers run whose processes or memory this one uses.
    pub(super) fn check_neighbours(&self, host_settings: &StoredHostSettings) -> Result<(), EngineError> {
        let later = &host_settings.later;
        for (other, what) in [(&later.pid_of, "processes"), (&later.ipc_of, "memory")] {
            let Some(other) = other else { continue };
            let found = self.table.find(other)?;
            if found.state.get().phase != Phase::Running {
                return Err(EngineError::State(format!(
                    "the container shares the {what} of {}, which does not run: start it first",
                    found.info.name
                )));
            }
        }
        Ok(())
    }
}

impl StoredHostSettings {
    /// Adds them to the keeper's configuration for a start.
    ///
    /// # Errors
    /// When a disk is not there.
    pub(super) fn complete(&self, mut config: ContainerConfig) -> Result<ContainerConfig, EngineError> {
        config.node_namespaces = self.node_namespaces;
        config.later = self.later.clone();
        for disk in &self.disks {
            let throttle = disk.throttle()?;
            match disk.kind {
                StoredKind::ReadBytes => config.resources.read_bps.push(throttle),
                StoredKind::WriteBytes => config.resources.write_bps.push(throttle),
                StoredKind::Reads => config.resources.read_iops.push(throttle),
                StoredKind::Writes => config.resources.write_iops.push(throttle),
                StoredKind::Weight => config.later.disk_weights.push(throttle),
            }
        }
        Ok(config)
    }
}

impl StoredDisk {
    fn of(disk: &skep_model::DiskLimit) -> Self {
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

/// A rule for both kinds of devices becomes one for each: the keeper's own rule for all of them ignores the numbers.
fn rules(rule: &DeviceRule) -> Vec<KeeperRule> {
    let kinds = match rule.kind {
        Some(DeviceKind::Character) => vec![KeeperKind::Char],
        Some(DeviceKind::Block) => vec![KeeperKind::Block],
        None => vec![KeeperKind::Char, KeeperKind::Block],
    };
    let one =
        |kind| KeeperRule { kind, major: rule.major, minor: rule.minor, access: rule.permissions.clone() };
    kinds.into_iter().map(one).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rules_for_all_devices_keep_their_numbers() {
        let rule = DeviceRule { kind: None, major: Some(42), minor: None, permissions: "r".into() };
        let made = rules(&rule);
        assert_eq!((made.len(), made[0].major, made[1].kind), (2, Some(42), KeeperKind::Block));
    }

    #[test]
    fn a_path_that_is_no_disk_is_named() {
        let disk = StoredDisk { path: "/dev/null".into(), kind: StoredKind::Reads, value: 1 };
        assert_eq!(disk.throttle().unwrap_err().to_string(), "/dev/null is not a disk of this node");
    }
}
