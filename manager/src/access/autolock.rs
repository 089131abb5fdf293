//! Tells a node how the keys on a manager's disk should be locked, as required by autolock.
//!
//! The unlock key is part of the cluster record (`controlapi/cluster.rs`), so every manager learns it from
//! its own replica. The node then locks its key file with it (`node/base/src/keys/autolock.rs`). If the keys were
//! readable before, the log gets a new key: all its files are encrypted again before the old key is
//! forgotten. A manager that starts with locked keys runs its containers and waits for the unlock key.

use std::sync::Arc;
use std::time::Duration;

use skep_log::Key;
use skep_model::UnlockKey;
use skep_raft::{RaftNode, ReadError, RekeyError};
use skep_store::Store;

use crate::consensus::quorum::Quorum;

/// How the swarm wants this manager's keys to be locked.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LockSetting {
    /// The version of the cluster record with this setting. A later setting has a higher version.
    pub version: u64,
    /// The key that must lock the node's private key and the log's keys; empty if they should not be locked.
    pub unlock_key: UnlockKey,
}

/// Reports how the keys on this manager's disk should be locked, and replaces the log's keys.
#[derive(Clone, Debug)]
pub struct Locking {
    store: Arc<Store>,
    raft: RaftNode,
    quorum: Quorum,
}

impl Locking {
    pub(crate) fn new(store: Arc<Store>, raft: RaftNode, quorum: Quorum) -> Self {
        Self { store, raft, quorum }
    }

    /// Waits until this replica knows everything that was acknowledged. A starting manager first replays its
    /// log from the last snapshot, so its first settings may be older than those already applied on disk.
    ///
    /// # Errors
    /// If no leader or no majority answers within `limit`.
    pub async fn caught_up(&self, limit: Duration) -> Result<(), ReadError> {
        self.quorum.read_barrier(limit).await
    }

    /// Waits until the cluster record has a version above `seen` (0 for any version) and returns the setting.
    pub async fn changed(&self, seen: u64) -> LockSetting {
        let mut signal = 0;
        loop {
            signal = self.store.version().changed(signal).await.0;
            if let Some(cluster) = self.store.view().cluster()
                && cluster.meta.version > seen
            {
                return LockSetting { version: cluster.meta.version, unlock_key: cluster.unlock_key.clone() };
            }
        }
    }

    /// Encrypts the log and the snapshot with this key only.
    ///
    /// # Errors
    /// If older keys are still needed. The call can be repeated.
    pub async fn rekey(&self, key: Key) -> Result<(), RekeyError> {
        self.raft.rekey(key).await
    }
}
