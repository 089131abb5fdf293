//! The interface between the store and Raft: replicates transactions.

use skep_macros::boxed_async;
use skep_model::{Timestamp, Transaction};
use thiserror::Error;

use crate::reads::Reads;
use crate::refused::Refused;

/// An entry of the replicated log.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Command {
    /// The time at the proposer. Replicas use it because applying a command must not depend on their own
    /// clocks.
    pub at: Timestamp,
    /// The changes.
    pub transaction: Transaction,
    /// What they were decided on.
    pub reads: Reads,
}

/// Replicates commands to all managers.
#[boxed_async]
pub trait Proposer: Send + Sync {
    /// Replicates the command, waits until it is applied here, and returns its version.
    async fn propose(&self, command: Command) -> Result<u64, ProposeError>;

    /// Waits until this store has everything that any manager acknowledged before the call.
    async fn confirm(&self) -> Result<(), ProposeError>;

    /// Whether the managers answer each other so late that the leader may soon be replaced.
    fn is_strained(&self) -> bool {
        false
    }

    /// Whether writes wait for room on the disk.
    fn is_blocked(&self) -> bool {
        false
    }
}

/// A command was not applied, or it is not known whether it was.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum ProposeError {
    /// The command was replicated but refused, because it does not fit the state.
    #[error(transparent)]
    Refused(#[from] Refused),
    /// This manager is not the leader.
    #[error("this manager does not lead the swarm{}", leader.as_ref().map(|at| format!("; the leader is at {at}")).unwrap_or_default())]
    NotLeader {
        /// The leader's address, if known.
        leader: Option<String>,
    },
    /// Too few managers are reachable to decide anything.
    #[error("{reason}")]
    NoQuorum {
        /// Which managers are missing, and what to do.
        reason: String,
    },
    /// There was no answer in time. The command may or may not have been applied.
    #[error(
        "the swarm did not confirm the change in time; it may or may not have been made: check before trying again"
    )]
    Unknown,
    /// The log could not be written. The command may or may not have been applied.
    #[error("{reason}; the change may or may not have been made")]
    Storage { reason: String },
    /// The command is too large for one transaction.
    #[error(
        "the change has {bytes} bytes, but one transaction takes at most {bytes_max}: split it into smaller changes"
    )]
    TooLarge {
        /// Its size in bytes.
        bytes: usize,
        /// The maximum size in bytes.
        bytes_max: usize,
    },
    /// Some managers run an older version that could not read the command.
    #[error(
        "{what} cannot be used yet: not every manager runs a version of Skep that supports it. Upgrade the others, then try again"
    )]
    OlderManagers {
        /// What needs a newer version.
        what: String,
    },
    /// The state has an older format, and the leader has not migrated it.
    #[error(
        "the swarm's state still has the format of an earlier version of Skep. Upgrade all managers, then try again"
    )]
    NotMigrated,
    /// The manager is shutting down or its disk failed.
    #[error("this manager cannot write: {reason}")]
    Stopped { reason: String },
}
