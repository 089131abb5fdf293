//! Resumes the node's membership when the daemon starts.

use skep_model::NodeId;

use super::enter::{enter, start_member};
use super::leave;
use crate::error::DaemonError;
use crate::state::local::LocalNodeState;
use crate::state::node::Node;

/// Resumes the membership that is recorded on disk.
pub async fn resume(node: &Node) -> Result<(), DaemonError> {
    let _alone = node.state.changing.lock().await;
    start(node).await
}

/// Tries again if the node could not take part in its swarm.
pub async fn resume_after_failure(node: &Node) -> Result<(), DaemonError> {
    let _alone = node.state.changing.lock().await;
    if matches!(node.state.get(), LocalNodeState::Error(..)) { start(node).await } else { Ok(()) }
}

async fn start(node: &Node) -> Result<(), DaemonError> {
    let Some(membership) = node.records.membership()? else {
        if let Err(error) = node.engine.resume_alone().await {
            tracing::error!(%error, "this node's containers cannot be reached");
        }
        return Ok(());
    };
    let Ok(ids) = membership.ids() else { return Ok(()) };
    if membership.leaving {
        return match leave::finish(node).await {
            Ok(()) => Ok(()),
            Err(error) => {
                node.state.set(LocalNodeState::Error(
                    ids.1,
                    format!("could not finish leaving the swarm: {error}"),
                ));
                Ok(())
            }
        };
    }
    node.state.set(LocalNodeState::Starting(ids.1));
    if node.setup.keys.is_locked() {
        wait_locked(node, ids.1).await;
        return Ok(());
    }
    match start_member(node, membership, ids).await {
        Ok(member) => enter(node, member),
        Err(error) => {
            tracing::error!(%error, "this node cannot take part in its swarm");
            node.state.set(LocalNodeState::Error(ids.1, error.to_string()));
        }
    }
    Ok(())
}

/// Runs only the containers until the node is unlocked.
async fn wait_locked(node: &Node, id: NodeId) {
    match node.engine.take().await {
        Ok(engine) => {
            tracing::warn!(
                "this node's keys are locked; it takes part in its swarm after \"skep swarm unlock\""
            );
            node.state.set(LocalNodeState::Locked(id));
            node.engine.offer(engine);
        }
        Err(error) => {
            tracing::error!(%error, "this node's containers cannot be reached");
            node.state.set(LocalNodeState::Error(id, format!("the engine: {error}")));
        }
    }
}
