//! Removes or keeps the log of a manager that no longer runs on this node.

use std::fs;
use std::io::ErrorKind;

use skep_api::HostError;
use skep_manager::raft_directory;

use super::errors::internal;
use crate::member::record::Membership;
use crate::member::running::MemberSetup;
use crate::state::node::Node;

/// Removes the log of a manager that was demoted. It is not needed any more, because a new promotion makes
/// the node a new member of Raft. The log of a manager that lost its disk is kept until the node is a manager
/// again, because it may be the only copy.
pub(crate) fn remove(node: &Node, membership: &Membership, raft_id: u64) {
    if membership.lost_raft_id() == Some(raft_id) {
        return;
    }
    if let Err(error) = skep_files::remove(raft_directory(&node.setup.raft, raft_id)) {
        tracing::warn!(%error, "cannot remove the log of this node's former manager");
    }
}

/// Moves the remaining log of a manager that lost its disk to a separate directory, for later inspection. Only
/// the latest one is kept.
pub(crate) fn set_aside(node: &Node, raft_id: u64) {
    let lost = node.setup.raft.join("lost");
    let moved =
        skep_files::remove(&lost).and_then(|()| fs::rename(raft_directory(&node.setup.raft, raft_id), &lost));
    match moved {
        Ok(()) => {
            tracing::warn!(kept = %lost.display(), "this node has joined again as a new manager; its old log is kept")
        }
        Err(error) if error.kind() == ErrorKind::NotFound => {}
        Err(error) => tracing::warn!(%error, "cannot set aside the old log of this manager"),
    }
}

/// Removes the logs and snapshots of previous swarms.
pub(crate) fn remove_raft(setup: &MemberSetup) -> Result<(), HostError> {
    let failed = |what: &str, error| internal(format!("{what} {}: {error}", setup.raft.display()));
    skep_files::remove(&setup.raft).map_err(|error| failed("remove", error))?;
    fs::create_dir_all(&setup.raft).map_err(|error| failed("create", error))
}
