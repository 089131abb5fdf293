//! Keeps the last room of a full disk for the changes that can end the trouble.

use skep_model::{Change, Object, Transaction};
use skep_raft::RaftNode;
use skep_store::{ProposeError, Store};

/// Refuses a user's new objects while the log lives on its reserve. Those that exist can be changed, stopped and removed.
pub(super) fn keep_reserve(
    raft: &RaftNode,
    store: &Store,
    transaction: &Transaction,
) -> Result<(), ProposeError> {
    let adds = |change: &Change| {
        matches!(
            change,
            Change::Create(Object::Service(_) | Object::Secret(_) | Object::Config(_) | Object::Network(_))
        )
    };
    // A full leader hands over to a manager with room, so a follower that has some need not ask.
    let is_leader_full = || match raft.followed() {
        Some(leader) => store.view().member(leader.id).is_some_and(|node| node.description.disk_full),
        None => true,
    };
    if transaction.changes.iter().any(adds) && raft.is_disk_full() && is_leader_full() {
        let reason = "the disk is full, so nothing was changed. Services can still be stopped and removed";
        return Err(ProposeError::Stopped { reason: reason.into() });
    }
    Ok(())
}
