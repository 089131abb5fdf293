//! What ties a container to its node and to other containers there.

use skep_keeper::config::{
    ContainerConfig, DeviceKind as KeeperKind, DeviceRule as KeeperRule, Seccomp, SeccompProfile,
};
use skep_keeper::runtime::check_profile;
use skep_model::{DeviceKind, DeviceRule, HostSettings, Neighbours, SharedMemory};

use super::factory::ContainerFactory;
use crate::containers::model::host_settings::{StoredDisk, StoredHostSettings, StoredIsolation};
use crate::error::EngineError;
use crate::host::facts::read_host_facts;

/// Where the kernel keeps the domain name that belongs to a host name.
const DOMAIN: &str = "kernel.domainname";

impl ContainerFactory {
    /// The record of a container's host settings. Other containers are stored by their ids, so that they are found even
    /// if they get other names.
    ///
    /// # Errors
    /// When a container is not there or does not share, or this node cannot do what is wanted.
    pub(crate) fn host_settings(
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
            isolation: StoredIsolation {
                ipc_of,
                pid_of: neighbours.pid_of.as_ref().map(id).transpose()?,
                node_cgroups: *node_cgroups,
                oom_kill_disabled: *oom_kill_disabled,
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
}
