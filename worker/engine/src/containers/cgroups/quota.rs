//! The control group that the containers under one quota share.
//!
//! A group never changes: other limits give another group, which containers enter as they are replaced. So a lower quota
//! kills nothing, and an assignment from before a change cannot bring back the old limits for others.

use std::sync::Arc;

use parking_lot::Mutex;
use skep_keeper::config::{ContainerConfig, Resources};
use skep_keeper::runtime::{create_shared_group, remove_shared_group};

use crate::containers::dependencies::Dependencies;
use crate::containers::model::container::ContainerInfo;
use crate::containers::store::table::ContainerTable;
use crate::error::EngineError;

/// The control groups above those of containers.
#[derive(Debug)]
pub(crate) struct QuotaGroups {
    table: Arc<ContainerTable>,
    pub(super) cgroup_parent: String,
    /// Held while the control group of a quota is made or removed.
    changing_quotas: Mutex<()>,
}

impl QuotaGroups {
    pub(crate) fn new(shared: &Dependencies) -> Arc<Self> {
        Arc::new(Self {
            table: shared.table.clone(),
            cgroup_parent: shared.cgroup_parent.clone(),
            changing_quotas: Mutex::default(),
        })
    }

    /// The control group above the container's own.
    pub(crate) fn parent_group(&self, info: &ContainerInfo) -> String {
        match &info.quota {
            Some(quota) => format!("{}/{}", self.cgroup_parent, quota.name),
            None => self.cgroup_parent.clone(),
        }
    }

    /// Makes the group for a container that is in the table. Blocks.
    pub(crate) fn enter(
        &self,
        info: &ContainerInfo,
        config: &mut ContainerConfig,
    ) -> Result<(), EngineError> {
        let Some(quota) = &info.quota else { return Ok(()) };
        let limit = |value: u64| i64::try_from(value).ok().filter(|value| *value != 0);
        let shared = Resources {
            memory_bytes: limit(quota.memory_bytes),
            // No swap, which would slow down the whole node.
            memory_swap_bytes: limit(quota.memory_bytes),
            nano_cpus: Some(quota.nano_cpus).filter(|cpus| *cpus != 0),
            pids_max: limit(quota.pids),
            ..Resources::default()
        };
        // Version 1 refuses a group more CPU time than its parent has.
        if let Some((own, most)) = config.resources.nano_cpus.zip(shared.nano_cpus) {
            config.resources.nano_cpus = Some(own.min(most));
        }
        let _turn = self.changing_quotas.lock();
        Ok(create_shared_group(&config.cgroup_parent, &shared).map_err(skep_keeper::Error::from)?)
    }

    /// Removes the group once its last container has left the table.
    pub(crate) fn leave(&self, info: &ContainerInfo) {
        if info.quota.is_none() {
            return;
        }
        let _turn = self.changing_quotas.lock();
        if self.table.all().iter().all(|other| other.info.quota != info.quota)
            && let Err(error) = remove_shared_group(&self.parent_group(info))
        {
            tracing::debug!(%error, "the control group of a quota stays until the keeper ends");
        }
    }
}
