//! Makes a leader hand over when its own disk has stalled. Its heartbeats need no disk, so nobody else would notice.

use std::sync::Arc;
use std::time::Duration;

use openraft::ServerState;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::type_config::TypeConfigExt;

use crate::node::Inner;
use crate::types::TypeConfig;

/// A log has stalled if entries that waited at one look are still not synced at the next.
const LOOK: Duration = Duration::from_secs(10);

/// Starts a task that ends with Raft.
pub(crate) fn watch(node: &Arc<Inner>) {
    let (mut role, node) = (node.raft().server_metrics(), Arc::downgrade(node));
    drop(TypeConfig::spawn(async move {
        let mut awaited = None;
        loop {
            let leads_others = {
                let role = role.borrow_watched();
                role.state == ServerState::Leader && role.membership_config.voter_ids().nth(1).is_some()
            };
            tokio::select! {
                biased;
                changed = role.changed() => match changed {
                    Ok(()) => awaited = None,
                    Err(_) => return,
                },
                () = TypeConfig::sleep(LOOK), if leads_others => {
                    let Some(node) = node.upgrade() else { return };
                    if node.log().durable() < awaited {
                        hand_over(&node).await;
                    }
                    awaited = node.raft().metrics().borrow_watched().last_log_index;
                }
            }
        }
    }));
}

async fn hand_over(node: &Inner) {
    let metrics = node.raft().metrics().borrow_watched().clone();
    let others = metrics.membership_config.voter_ids().filter(|id| *id != metrics.id);
    let matched = |id: &u64| metrics.replication.as_ref().and_then(|all| all.get(id).copied());
    let Some(heir) = others.max_by_key(matched) else { return };
    tracing::error!(heir, "this manager's disk has stalled, so it gives up its leadership");
    // It fails only if Raft has stopped.
    let _ = node.raft().trigger().transfer_leader(heir).await;
}
