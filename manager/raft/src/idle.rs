//! Stops the timers of a manager that is the only one, so that it can sleep. Also keeps the list of voters in
//! [`crate::spare`] up to date.

use std::sync::Weak;

use openraft::ServerState;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::metrics::RaftServerMetrics;
use openraft::type_config::TypeConfigExt;

use crate::node::Inner;
use crate::types::TypeConfig;

/// Stops Raft's clock while this member leads and is the only member. There is nobody to send heartbeats to
/// and nobody to vote for, and the clock would wake an idle machine 50 times a second. Any change of its role
/// or of the members starts the clock again at once.
pub(crate) fn watch(node: Weak<Inner>) {
    let Some(inner) = node.upgrade() else { return };
    let mut metrics = inner.raft().server_metrics();
    drop(inner);
    // The task ends with Raft itself; the weak reference does not keep the node alive.
    drop(TypeConfig::spawn(async move {
        loop {
            let alone = is_alone(&metrics.borrow_watched());
            let Some(inner) = node.upgrade() else { return };
            inner.raft().runtime_config().tick(!alone);
            let members = metrics.borrow_watched().membership_config.clone();
            inner.spare.set_voters(members.voter_ids().filter(|id| id != inner.raft().node_id()));
            drop(inner);
            if metrics.changed().await.is_err() {
                return;
            }
        }
    }));
}

fn is_alone(metrics: &RaftServerMetrics<TypeConfig>) -> bool {
    let only = [(metrics.id, true)];
    let membership = metrics.membership_config.membership();
    let voters: Vec<u64> = membership.voter_ids().collect();
    let members = membership.nodes().map(|(&id, _)| (id, voters.contains(&id)));
    let settled = metrics.membership_config == metrics.committed_membership_config;
    metrics.state == ServerState::Leader && settled && members.eq(only)
}
