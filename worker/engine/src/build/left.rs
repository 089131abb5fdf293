//! Removes what builds of a previous daemon have left.

use std::sync::Arc;

use crate::engine::Engine;

/// Removes the containers of commands whose builds ended with the previous daemon.
pub(crate) async fn remove_left(engine: &Arc<Engine>) {
    let mounts = engine.exec_root.join("builds");
    // An error means that the daemon is shutting down.
    let _ = engine.env.spawn_blocking("leftovers", move || super::sweep(&mounts)).await;
    for container in engine.containers.table.all().iter().filter(|container| container.info.of_build) {
        let id = &container.info.id;
        if let Err(error) = engine.containers.remove_standalone(id, true, true).await {
            tracing::warn!(container = id, %error, "cannot remove the container of an interrupted build");
        }
    }
}
