//! The interface to the container of one task.

use skep_macros::boxed_async;
use skep_model::{ContainerStatus, TaskMessage};

use crate::ControllerError;

/// Controls the container of one task. After a restart of the daemon each call may be repeated; it then finds
/// what exists already.
#[boxed_async]
pub trait Controller: Send + Sync {
    /// Pulls the image and creates the container and its network, without starting it.
    async fn prepare(&self) -> Result<(), ControllerError>;

    /// Waits for news of the current call that is newer than version `seen`. Returns the new version and a short
    /// message for users. While the container runs, its status may have changed too.
    async fn progress(&self, _seen: u64) -> (u64, TaskMessage) {
        std::future::pending().await
    }

    /// Starts the container's process and returns once it counts as running, or has ended.
    async fn start(&self) -> Result<(), ControllerError>;

    /// Waits until the container has ended and returns its final status. An unhealthy container is stopped,
    /// and that is an error.
    async fn wait(&self) -> Result<ContainerStatus, ControllerError>;

    /// Prepares a container that has ended to be started again, with the same volumes and addresses. It asks no
    /// manager or registry. After an error, the container is still ended.
    async fn prepare_again(&self) -> Result<(), ControllerError>;

    /// Stops the container: stop signal, grace period, then SIGKILL. Returns when it has ended.
    async fn shutdown(&self) -> Result<(), ControllerError>;

    /// Removes the container and everything that belongs to it.
    async fn remove(&self) -> Result<(), ControllerError>;

    /// The container's current status; none if there is no container.
    async fn status(&self) -> Option<ContainerStatus>;

    /// Whether its process has been started, and has not ended.
    fn is_running(&self) -> bool;

    /// The last lines of the container's output, oldest first, limited to what managers keep for a failed
    /// task.
    async fn log_tail(&self) -> Vec<String> {
        Vec::new()
    }
}
