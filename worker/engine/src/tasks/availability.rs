//! Reports when a task's container keeps running, but does not serve.

use std::convert::Infallible;

use skep_model::{Redactable, TaskMessage, TaskMessageKind};

use super::controller::ContainerController;
use crate::containers::model::container::Container;
use crate::containers::model::health::HealthStatus;

impl ContainerController {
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
