//! Changes the name, the limits and the restart policy of a standalone container, also while it runs.

use std::sync::Arc;

use skep_keeper::config::{ContainerConfig, Resources};
use skep_model::{Resources as ModelResources, RestartMode, Shares, validate_container_name};

use super::create::StandaloneContainers;
use crate::containers::creation::keeper_config::bounds;
use crate::containers::model::container::ContainerInfo;
use crate::containers::model::restart_policy::{Restarts, StoredMode};
use crate::containers::model::standalone::StandaloneRecord;
use crate::containers::model::state::Phase;
use crate::error::EngineError;

/// All limits of a container after a change.
#[derive(Clone, Debug, Default)]
pub struct LimitsUpdate {
    /// Limits and reservations.
    pub resources: ModelResources,
    /// How it shares its node with others.
    pub shares: Shares,
    /// When it is started again by itself.
    pub restart: RestartMode,
    /// The node's part of the settings in the words of the request.
    pub requested: String,
}

impl StandaloneContainers {
    /// Changes a container's limits at once and for every later start.
    ///
    /// # Errors
    /// When there is no such container, it belongs to a task, or the kernel refuses a limit. If that happens, the limits
    /// are recorded as they were.
    pub async fn update(self: &Arc<Self>, reference: &str, update: LimitsUpdate) -> Result<(), EngineError> {
        let found = self.store.find_standalone(reference, "update")?;
        found.refuse_damaged("update")?;
        let turn = Arc::clone(&found.turn);
        let _turn = turn.lock().await;
        let container = self.table.find(&found.info.id)?;
        let Some(standalone) = container.info.standalone.clone() else {
            return Err(EngineError::NoContainer(reference.to_owned()));
        };
        if standalone.auto_remove && update.restart != RestartMode::Never {
            let text = "Restart policy cannot be updated because AutoRemove is enabled for the container";
            return Err(EngineError::Invalid(text.into()));
        }
        let before = standalone.config.resources.clone();
        let resources = bounds(&update.resources, &update.shares);
        let resources = Resources { device_rules: before.device_rules.clone(), ..resources };
        let state = container.state.get();
        if state.phase == Phase::Running && resources != before {
            let (id, change) = (container.info.id.clone(), changed(&before, &resources));
            self.keeper.call(move |client| client.update(&id, &change)).await?;
        }
        let limits = update.resources.limits;
        let standalone = StandaloneRecord {
            config: ContainerConfig { resources, ..standalone.config.clone() },
            restarts: Restarts { mode: StoredMode::from(update.restart), ..standalone.restarts.clone() },
            requested: update.requested,
            ..*standalone
        };
        let info = ContainerInfo {
            limits: (limits.nano_cpus, limits.memory_bytes, limits.pids),
            standalone: Some(Box::new(standalone)),
            ..container.info.clone()
        };
        self.store.rewrite_record(info).await?;
        if let Some(container) = self.table.get(&container.info.id) {
            self.store.announce("update", &container);
        }
        Ok(())
    }

    /// Gives a standalone container another name.
    ///
    /// # Errors
    /// When there is no such container, it belongs to a task, or the name is taken or not allowed.
    pub async fn rename(self: &Arc<Self>, reference: &str, name: &str) -> Result<(), EngineError> {
        let name = name.trim_start_matches('/');
        validate_container_name("name", name).map_err(|error| EngineError::Invalid(error.reason))?;
        let container = self.store.find_standalone(reference, "rename")?;
        let _turn = container.turn.lock().await;
        let container = self.table.find(&container.info.id)?;
        let _reserved = self.table.reserve_name(name, &container.info.id)?;
        let renamed = ContainerInfo { name: name.to_owned(), ..container.info.clone() };
        self.connections.change_network(&container, renamed).await?;
        self.store.announce("rename", &*self.table.find(&container.info.id)?);
        Ok(())
    }
}

/// The limits to write. The keeper leaves one without a value as it is, so a limit that is gone gets the word for "none".
fn changed(before: &Resources, wanted: &Resources) -> Resources {
    let gone = |before: Option<i64>, wanted: Option<i64>| wanted.or(before.map(|_| -1));
    Resources {
        memory_bytes: gone(before.memory_bytes, wanted.memory_bytes),
        memory_swap_bytes: gone(before.memory_swap_bytes, wanted.memory_swap_bytes),
        pids_max: gone(before.pids_max, wanted.pids_max),
        nano_cpus: wanted.nano_cpus.or(before.nano_cpus.map(|_| 0)),
        ..wanted.clone()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_limit_that_is_gone_is_written() {
        let before =
            Resources { pids_max: Some(5), nano_cpus: Some(7), cpu_shares: Some(9), ..Resources::default() };
        let wanted = Resources { memory_bytes: Some(3), cpu_shares: Some(8), ..Resources::default() };
        let change = changed(&before, &wanted);
        assert_eq!((change.pids_max, change.nano_cpus, change.memory_bytes), (Some(-1), Some(0), Some(3)));
        assert_eq!((change.cpu_shares, change.memory_swap_bytes), (Some(8), None));
    }
}
