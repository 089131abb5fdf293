//! Reports when a task's container keeps running, but does not serve.

use std::convert::Infallible;

use skep_model::{Redactable, TaskMessage, TaskMessageKind};

use super::controller::ContainerController;
use crate::containers::model::container::Container;
use crate::containers::model::health::HealthStatus;
use crate::host::disk_space::check_room;

impl ContainerController {
    /// Waits until a check finds the container unhealthy while a successor could start on this node. Otherwise managers look for
    /// another one, and the container serves as well as it can meanwhile.
    pub(super) async fn until_replaceable(&self, container: &Container) {
        let (mut seen, mut health) = container.health.get_versioned();
        loop {
            if health.is_some_and(|health| health.status == HealthStatus::Unhealthy)
                && self.engine.takes_tasks.get()
                && check_room(&self.engine.data_root).is_ok()
            {
                return;
            }
            (seen, health) = container.health.changed(seen).await;
        }
    }

    /// Reports each change between paused, unhealthy and serving. Another failed check is no change, since each report is a write
    /// on all managers.
    pub(super) async fn report_availability(&self, container: &Container) -> Infallible {
        let mut reported = TaskMessageKind::Started;
        loop {
            let (state_version, state) = container.state.get_versioned();
            let (health_version, health) = container.health.get_versioned();
            let message = match health {
                _ if state.paused => TaskMessage::Paused,
                Some(health) if health.status == HealthStatus::Unhealthy => {
                    TaskMessage::Unhealthy { output: Redactable::output(health.reason().replace('\n', " ")) }
                }
                _ => TaskMessage::Started,
            };
            if message.kind() != reported {
                reported = message.kind();
                self.progress.set(message);
            }
            tokio::select! {
                biased;
                _ = container.state.changed(state_version) => {}
                _ = container.health.changed(health_version) => {}
            }
        }
    }
}
