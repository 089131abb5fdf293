//! Unlocks a member whose keys are locked.

use skep_api::{HostError, HostErrorKind, SWARM_LOCKED};
use skep_identity::KeyEncryptionKey;
use skep_model::UnlockKey;

use super::enter::{enter, start_member};
use super::errors::{internal, invalid};
use crate::state::local::LocalNodeState;
use crate::state::node::Node;

/// Unlocks a locked member and starts it. Its containers keep running meanwhile.
pub async fn unlock(node: &Node, key: String) -> Result<(), HostError> {
    let _alone = node.state.changing.lock().await;
    let id = match node.state.get() {
        LocalNodeState::Locked(id) => id,
        LocalNodeState::Inactive => {
            return Err(HostError::new(HostErrorKind::NotInSwarm, "This node is not part of a swarm"));
        }
        _ => return Err(HostError::new(HostErrorKind::Conflict, "swarm is not locked")),
    };
    let key = KeyEncryptionKey::parse(&UnlockKey(key)).map_err(invalid)?;
    let stored = node.records.membership().map_err(internal)?;
    let Some(membership) = stored.filter(|membership| !membership.leaving) else {
        return Err(internal(
            "this node was leaving its swarm: finish that with \"skep swarm leave --force\"",
        ));
    };
    let ids = membership.ids().map_err(internal)?;
    if !node.setup.keys.unlock(&key) {
        let text = "swarm could not be unlocked: invalid key provided";
        return Err(HostError::new(HostErrorKind::Unauthorized, text));
    }
    node.state.set(LocalNodeState::Starting(id));
    match start_member(node, membership, ids).await {
        Ok(member) => {
            enter(node, member);
            tracing::info!("this node was unlocked");
            Ok(())
        }
        Err(error) => {
            node.state.set(LocalNodeState::Error(id, error.to_string()));
            Err(internal(format!("this node was unlocked, but cannot take part in its swarm: {error}")))
        }
    }
}

/// Fails for actions that a locked member cannot do.
pub(crate) fn refuse_locked(node: &Node) -> Result<(), HostError> {
    match node.state.get() {
        LocalNodeState::Locked(_) => Err(HostError::new(HostErrorKind::NotInSwarm, SWARM_LOCKED)),
        _ => Ok(()),
    }
}
