//! Stops all containers in order, before the host shuts down or Skep is removed.

use std::sync::Arc;
use std::time::Duration;

use skep_model::{SwarmView, deadlines};
use skep_runtime::Latest;

use super::process::ProcessControl;
use crate::containers::model::container::Container;
use crate::containers::model::state::Phase;
use crate::containers::store::directory::STOPPED_WITH_HOST;

/// How long managers may take to begin to stop this node's tasks. They first wait until other nodes send no more
/// connections here.
const WITHDRAWN: Duration = Duration::from_secs(6);

const LOOK: Duration = Duration::from_millis(50);

impl ProcessControl {
    /// Stops all containers, each with its stop signal and grace period. In a swarm, managers first have the time to
    /// move tasks to other nodes. No container starts by itself any more until the next daemon; that one starts those
    /// whose restart policy wants it. Returns the number of containers that ran.
    ///
    /// `swarm` is what managers say; none outside a swarm.
    pub async fn drain(self: &Arc<Self>, swarm: Option<Latest<Option<SwarmView>>>) -> usize {
        let count = self.running().len();
        self.leaving.begun.set(true);
        if let Some(swarm) = swarm {
            self.until_tasks_have_moved(&swarm).await;
        }
        let stop = async |container: Arc<Container>| {
            // Its exit code will say nothing about its work.
            if container.info.task.is_some()
                && let Err(error) = self.directories.of(&container.info.id).mark(STOPPED_WITH_HOST)
            {
                tracing::warn!(container = container.info.id, %error, "cannot note that a task ends with its host");
            }
            let grace = Duration::from_millis(container.info.stop_grace_ms);
            if let Err(error) = self.stop(&container, grace).await {
                tracing::warn!(container = container.info.id, %error, "a container was not stopped");
            }
        };
        futures::future::join_all(self.running().into_iter().map(stop)).await;
        count
    }

    async fn until_tasks_have_moved(&self, swarm: &Latest<Option<SwarmView>>) {
        let began = self.env.uptime();
        let mut heard = began;
        loop {
            let now = self.env.uptime();
            let view = swarm.get();
            // Even a node without tasks waits for that, or its reboot would be reported as a failure.
            let is_unannounced =
                view.as_ref().is_none_or(|view| !view.knows_of_shutdown) && now < began + WITHDRAWN;
            if view.is_some_and(|view| view.hands_over) && now < began + deadlines::SHUTDOWN_HANDOVER {
                heard = now;
            } else if !is_unannounced && !self.tasks_remain(now.saturating_sub(heard)) {
                return;
            }
            self.env.sleep(LOOK).await;
        }
    }

    /// Whether managers are still stopping tasks here, or may yet begin to.
    fn tasks_remain(&self, waited: Duration) -> bool {
        let tasks: Vec<_> = self.running().into_iter().filter(|one| one.info.task.is_some()).collect();
        !tasks.is_empty() && (waited < WITHDRAWN || tasks.iter().any(|one| self.leaving.is_ending(one)))
    }

    fn running(&self) -> Vec<Arc<Container>> {
        let all = self.table.all().into_iter();
        all.filter(|container| container.state.get().phase == Phase::Running).collect()
    }
}
