//! Keeps the last room of a full disk for the changes that can end the trouble.

use skep_model::{Change, Object, Transaction};
use skep_raft::RaftNode;
use skep_store::ProposeError;

/// Refuses a user's new objects while the log lives on its reserve. Those that exist can be changed, stopped and removed.
pub(super) fn keep_reserve(raft: &RaftNode, transaction: &Transaction) -> Result<(), ProposeError> {
    let adds = |change: &Change| {
        matches!(
            change,
            Change::Create(Object::Service(_) | Object::Secret(_) | Object::Config(_) | Object::Network(_))
        )
    };
    if transaction.changes.iter().any(adds) && raft.is_disk_full() {
        let reason = "the disk is full, so nothing was changed. Services can still be stopped and removed";
        return Err(ProposeError::Stopped { reason: reason.into() });
    }
    Ok(())
}
