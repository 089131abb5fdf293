//! Makes the node a running member of the swarm that its records describe.

use std::net::Ipv4Addr;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use skep_api::HostError;
use skep_model::{ClusterId, NodeDescription, NodeId};

use super::errors::internal;
use super::{leave, reconcile};
use crate::member::record::Membership;
use crate::member::running::{Member, MemberError};
use crate::state::local::LocalNodeState;
use crate::state::node::Node;

/// How long a join waits until the swarm sees the new node as ready, and until a new manager has caught up.
/// After that it succeeds anyway.
const READY_TIMEOUT: Duration = Duration::from_secs(15);

/// Starts the parts of a member. The engine is first, so that containers are found and have connections even if the rest
/// fails.
pub(crate) async fn start_member(
    node: &Node,
    membership: Membership,
    ids: (ClusterId, NodeId),
) -> Result<Member, MemberError> {
    let engine = node.engine.take().await?;
    // A manager may wait for room on its disk, or fail without it. Removing containers makes some.
    node.engine.offer(Arc::clone(&engine));
    Member::start(&node.setup, engine, membership, ids).await
}

/// Makes the node a member.
pub(crate) fn enter(node: &Node, mut member: Member) {
    // A clone must know what it is even if it next starts while the original is down.
    if member.membership.is_clone
        && let Err(error) = node.records.keep(&member.membership)
    {
        tracing::warn!(%error, "cannot record that this host is a copy of a manager");
    }
    let following = reconcile::follow(node.own(), node.env.clone());
    member.following = Some(node.env.spawn("membership", following));
    let engine = Arc::clone(&member.engine);
    node.state.set(LocalNodeState::Active(Arc::new(Mutex::new(Some(member)))));
    node.engine.offer(engine);
}

/// Starts the node as the member that the records describe. If that fails, removes everything of it.
pub(crate) async fn enter_new(node: &Node, membership: Membership) -> Result<(), HostError> {
    let ids = membership.ids().map_err(internal)?;
    let engine = node.engine.take().await.map_err(internal)?;
    match Member::start(&node.setup, engine, membership, ids).await {
        Ok(member) => enter(node, member),
        Err(error) => {
            if let Err(left) = leave::finish(node).await {
                tracing::warn!(%left, "cannot clean up after this node failed to start as a member");
            }
            return Err(internal(error));
        }
    }
    Ok(())
}

/// Waits until managers have contacted this node. If it is a manager, also waits until its own manager has
/// caught up and may vote.
pub(crate) async fn until_ready(node: &Node) {
    let Some((swarm, quorum)) = node
        .state
        .member(|member| (member.swarm.clone(), member.manager.as_ref().map(|manager| manager.quorum())))
    else {
        return;
    };
    let ready = async {
        swarm.wait_for(Option::is_some).await;
        match quorum {
            Some(quorum) => {
                let current = quorum.read_barrier(READY_TIMEOUT).await.is_ok();
                if current {
                    quorum.until_voting().await;
                }
                current
            }
            None => true,
        }
    };
    if !node.env.timeout(READY_TIMEOUT, ready).await.unwrap_or(false) {
        tracing::warn!("this node has joined the swarm, but is not ready yet");
    }
}

/// What the swarm knows of this node until its first session. It has the host's routes, so that networks can make
/// way before the node gets any of them.
pub(crate) fn description(node: &Node, data_path: Option<Ipv4Addr>) -> NodeDescription {
    let ranges = skep_engine::host_ranges().ok();
    NodeDescription { ranges, ..node.facts.description(node.setup.engine.labels.get(), data_path) }
}
