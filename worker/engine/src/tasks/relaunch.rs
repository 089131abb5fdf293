//! Makes a new process for a task's container that has ended. The container keeps its volumes, log, addresses and ports.

use std::sync::Arc;
use std::time::Duration;

use skep_keeper::config::Mount as KeeperMount;
use skep_model::{ContainerStatus, Conventions};

use crate::containers::Containers;
use crate::containers::model::container::Container;
use crate::containers::model::host_settings::Launch;
use crate::containers::model::state::{ContainerState, Phase};
use crate::containers::secrets::ContentFile;
use crate::containers::store::directory::STOPPED_WITH_HOST;
use crate::engine::Engine;
use crate::error::EngineError;

impl Engine {
    /// Fails unless this host may run the container again by itself.
    pub(super) fn check_relaunch(&self, container: &Container) -> Result<(), EngineError> {
        container.refuse_damaged("restart")?;
        let refusal = if self.containers.processes.leaving.begun.get() {
            "the host is shutting down"
        } else if ![0, self.host_id].contains(&container.info.host_id) {
            "the container was made on another host, of which this one is a copy"
        } else {
            return Ok(());
        };
        Err(EngineError::State(refusal.into()))
    }

    /// The status of a task's container.
    pub(super) fn task_status(&self, container: &Container) -> ContainerStatus {
        let mut status = container.status();
        status.killed_with_host |= status.exit_code.is_some()
            && self.containers.directories.of(&container.info.id).is_marked(STOPPED_WITH_HOST);
        status
    }

    /// Leaves the process waiting to be started. After an error, the container is still ended.
    pub(super) async fn relaunch(
        &self,
        container: &Arc<Container>,
        launch: Launch,
        files: Vec<ContentFile>,
        conventions: Conventions,
    ) -> Result<(), EngineError> {
        let Containers { cleanup, processes, store, table, .. } = &*self.containers;
        let (id, ended) = (&container.info.id, container.state.get());
        // They are in the network namespace of the old process. Their own policies restart them.
        for sharer in table.tasks_sharing_network(id) {
            processes.stop(&sharer, Duration::ZERO).await?;
        }
        let _turn = container.turn.lock().await;
        cleanup.forget_run(id).await?;
        container.state.set(ContainerState::default());
        let launched = async {
            store.record_run(container.info.clone(), None).await?;
            // Under Swarm's rules it starts from its image, like any new task.
            if !conventions.keeps_container_files {
                let directory = self.containers.directories.of(id);
                self.env
                    .spawn_blocking("writable layer", move || directory.remove_writable_layer())
                    .await??;
            }
            let early = self.containers.launcher.begin_network(&container.info, &launch);
            let launch = self.with_contents(id, launch, files).await?;
            self.containers.launcher.launch(container, launch, early).await
        };
        if let Err(error) = launched.await {
            container.state.set(ended.clone());
            cleanup.forget_run(id).await?;
            store.record_run(container.info.clone(), Some(ended)).await?;
            return Err(error);
        }
        // It may have been killed already.
        container.state.update(|state| state.phase = state.phase.max(Phase::Created));
        store.announce("restart", container);
        self.containers.directories.of(id).unmark(STOPPED_WITH_HOST)
    }

    /// Writes a container's secrets and configs, and mounts them.
    pub(super) async fn with_contents(
        &self,
        id: &str,
        mut launch: Launch,
        files: Vec<ContentFile>,
    ) -> Result<Launch, EngineError> {
        if !files.is_empty() {
            let (containers, id) = (Arc::clone(&self.containers), id.to_owned());
            let write = move || containers.contents.write(&id, &files);
            let contents = self.env.spawn_blocking("secrets", write).await??;
            launch.config.mounts.extend(contents.into_iter().map(KeeperMount::Bind));
        }
        Ok(launch)
    }
}
