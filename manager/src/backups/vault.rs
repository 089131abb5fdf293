//! What managers need of the format of backups.

use std::collections::BTreeMap;

use skep_macros::boxed_async;
use skep_model::{BackupTarget, Cluster, Timestamp};

/// What a verification has found, by the path of each repository.
pub type Verification = BTreeMap<String, VerifiedRepository>;

#[derive(Clone, Debug, Default)]
pub struct VerifiedRepository {
    /// The history and time of the backups that are there, and were not found damaged.
    pub intact: Vec<(u64, Timestamp)>,
    /// What is wrong with it; empty if nothing is.
    pub error: String,
}

/// Derives keys, signs requests and writes to targets. Errors are written for users.
#[boxed_async]
pub trait Vault: std::fmt::Debug + Send + Sync {
    /// The key that opens this repository and no other.
    ///
    /// # Errors
    /// If the target's key is malformed.
    fn key(&self, target: &BackupTarget, repository: &str) -> Result<Vec<u8>, String>;

    /// The URL for a node's request to this repository.
    ///
    /// # Errors
    /// If the request is malformed or reaches outside the repository.
    fn sign(&self, target: &BackupTarget, repository: &str, request: &[u8]) -> Result<String, String>;

    /// Saves the swarm's state, and those of these images that no registry has.
    ///
    /// # Errors
    /// If it is not stored and read back.
    async fn save_swarm(
        &self,
        target: &BackupTarget,
        cluster: &Cluster,
        state: Vec<u8>,
        images: Vec<String>,
    ) -> Result<(), String>;

    /// Reads and checks all that a target holds.
    ///
    /// # Errors
    /// If it cannot be listed.
    async fn verify(&self, target: &BackupTarget) -> Result<Verification, String>;
}
