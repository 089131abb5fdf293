//! Removes standalone containers.

use std::sync::Arc;
use std::time::Duration;

use skep_files::size_bytes;

use super::create::StandaloneContainers;
use crate::containers::model::container::Container;
use crate::containers::model::state::Phase;
use crate::error::EngineError;

impl StandaloneContainers {
    /// Removes a standalone container with its files, and with `volumes` also its anonymous volumes. With
    /// `force`, a running container is killed first.
    ///
    /// # Errors
    /// When there is no such container, its task has not ended, it runs and `force` is not given, or part of it
    /// cannot be removed.
    pub async fn remove(
        self: &Arc<Self>,
        reference: &str,
        force: bool,
        volumes: bool,
    ) -> Result<(), EngineError> {
        let found = self.table.find(reference)?;
        // The swarm keeps it only for its log.
        if found.info.task.is_some() && found.state.get().phase == Phase::Exited {
            return self.cleanup.destroy(&found.info.id, true).await;
        }
        let container = self.store.find_standalone(reference, "remove")?;
        let id = container.info.id.clone();
        // A start in progress would undo the stop.
        let turn = container.turn.lock().await;
        let runs = container.state.get().phase == Phase::Running;
        if !force && (runs || container.waits_for_restart()) {
            let word = if runs { "running" } else { "restarting" };
            return Err(EngineError::State(format!(
                "cannot remove container \"{}\": container is {word}: stop the container before removing or force remove",
                container.info.name
            )));
        }
        self.store.record_stopped(&container).await;
        drop(turn);
        if container.state.get().phase == Phase::Running {
            self.processes.stop(&container, Duration::ZERO).await?;
        }
        self.remove_ended(&container, volumes).await?;
        match self.table.get(&id) {
            None => Ok(()),
            Some(_) => Err(EngineError::State(format!("container {id} was started again: stop it first"))),
        }
    }

    /// Removes the standalone containers that do not run and match `wanted`. Returns their ids, and the total
    /// size in bytes of the files that they had written.
    ///
    /// # Errors
    /// When part of a container cannot be removed. Call it again to remove the rest.
    pub async fn prune(
        self: &Arc<Self>,
        wanted: impl Fn(&Container) -> bool + Send,
    ) -> Result<(Vec<String>, u64), EngineError> {
        let (mut removed, mut bytes) = (Vec::new(), 0);
        for container in self.table.all() {
            // A container whose record cannot be read is removed only by name.
            let rests = matches!(container.state.get().phase, Phase::Created | Phase::Exited)
                && container.damage.is_none()
                && !container.waits_for_restart();
            if container.info.standalone.is_some() && rests && wanted(&container) {
                let written = self.directories.of(&container.info.id).path("upper");
                let size = skep_runtime::spawn_blocking(move || size_bytes(&written));
                let size = size.await?;
                self.remove_ended(&container, false).await?;
                if self.table.get(&container.info.id).is_none() {
                    removed.push(container.info.id.clone());
                    bytes += size;
                }
            }
        }
        Ok((removed, bytes))
    }

    /// Removes the container, unless it runs (again).
    async fn remove_ended(self: &Arc<Self>, container: &Container, volumes: bool) -> Result<(), EngineError> {
        let _turn = container.turn.lock().await;
        let id = &container.info.id;
        if self.table.get(id).is_none() || container.state.get().phase == Phase::Running {
            return Ok(());
        }
        self.cleanup.destroy(id, volumes).await
    }
}
