//! Makes room on a disk that is nearly full, and catches up on what a full disk has prevented.

use std::sync::{Arc, Weak};
use std::time::Duration;

use skep_engine::DiskSpace;
use skep_node_base::membership::resume::resume_after_failure;
use skep_node_base::state::node::Node;

/// How often the free space is read.
const PERIOD: Duration = Duration::from_secs(5);

/// Runs as long as the node exists.
pub(crate) async fn watch(node: Weak<Node>) {
    let mut was_full = false;
    while let Some(node) = node.upgrade() {
        if let Ok(disk) = DiskSpace::of(&node.directories.data_root) {
            if disk.is_short() {
                drop_build_cache(&node).await;
            }
            if !disk.is_full() {
                catch_up(&node, was_full).await;
            } else if let Some(engine) = node.engine.running() {
                engine.remove_large_ended_tasks(disk).await;
            }
            was_full = disk.is_full();
        }
        let env = node.env.clone();
        drop(node);
        env.sleep(PERIOD).await;
    }
}

async fn drop_build_cache(node: &Node) {
    let Some(engine) = node.engine.running() else { return };
    match engine.prune_idle_builds().await {
        Ok(0) => {}
        Ok(bytes) => tracing::warn!(bytes, "the disk is nearly full, so the build cache was removed"),
        Err(error) => tracing::warn!(%error, "cannot remove the build cache to make room"),
    }
}

async fn catch_up(node: &Arc<Node>, was_full: bool) {
    let records = node.records.clone();
    if !records.is_copied()
        && let Ok(Err(error)) = node.env.spawn_blocking("membership", move || records.repair()).await
    {
        tracing::warn!(%error, "cannot keep a copy of this node's membership");
    }
    if was_full && let Err(error) = resume_after_failure(node).await {
        tracing::error!(%error, "this node cannot resume its membership in the swarm");
    }
}
