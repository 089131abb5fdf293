//! Handles a node that was removed from its swarm without leaving it (`skep node rm --force`).

use std::sync::Arc;

use skep_manager::ca::Renewal;
use skep_manager::ca::client::{self, CaCallError};

use super::certificate::in_use;
use crate::member::record::Membership;
use crate::member::running::Member;
use crate::state::node::Node;

/// The error that such a node shows.
pub const REMOVED: &str = "this node was removed from its swarm, and the containers of the swarm's services were stopped: let \
     it leave with \"skep swarm leave --force\", then join again";

/// Whether the managers say that this node is not in the swarm.
pub(crate) async fn is_removed(node: &Node, membership: &Membership) -> bool {
    let Some(contacts) = node.state.member(Member::contacts) else { return false };
    let contacts = contacts.own_last();
    let (identity, certificate) = (contacts.identity(), &in_use(membership));
    let renewal = &Renewal { address: membership.advertise.to_string(), ..Renewal::default() };
    let removed = contacts.ask(|address| async move {
        // A manager that lags behind may not know a new node yet. The second call is answered with what a
        // majority knows.
        let unknown = is_unknown(&client::report(identity, &address, certificate).await)
            && is_unknown(&client::come_back(identity, &address, renewal).await);
        if unknown { Ok(()) } else { Err(()) }
    });
    removed.await.is_ok()
}

fn is_unknown<T>(answer: &Result<T, CaCallError>) -> bool {
    matches!(answer, Err(CaCallError::UnknownNode { .. }))
}

/// Stops the node's worker and its tasks, which other nodes have taken over. Standalone containers keep
/// running.
pub(crate) async fn dismiss(node: &Node) {
    let taken = node.state.change_member(|member| {
        (member.removed, member.routing) = (true, None);
        (member.worker.take(), Arc::clone(&member.engine))
    });
    let Some((worker, engine)) = taken else { return };
    tracing::error!("{REMOVED}");
    if let Some(worker) = worker
        && let Err(error) = worker.leave().await
    {
        tracing::warn!(%error, "cannot delete the swarm's tasks from this node's disk");
    }
    engine.stop_tasks().await;
    node.setup.proxy.remove().await;
}
