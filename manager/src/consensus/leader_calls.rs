//! The calls that managers make to the leader and to each other.

use std::time::Duration;

use skep_macros::boxed_async;
use skep_raft::{ProposeError, Proposed, ReadError};

/// Calls from a manager to the leader or to other managers, independent of gRPC.
#[boxed_async]
pub trait LeaderCalls: Send + Sync {
    /// Asks the leader at `address` (`host:port`) to replicate an encoded command.
    async fn propose(&self, address: &str, command: &[u8], limit: Duration)
    -> Result<Proposed, ProposeError>;

    /// The log index that a manager must have applied so that a read includes everything acknowledged before
    /// this call.
    async fn read_index(&self, address: &str, limit: Duration) -> Result<u64, ReadError>;

    /// The newest data format that the manager at `address` can read; none if it does not answer within
    /// `limit`.
    async fn format(&self, address: &str, limit: Duration) -> Option<u32>;

    /// Whether the manager at `address` answers within `limit`, and has a version that this one works with.
    async fn is_there(&self, address: &str, limit: Duration) -> bool {
        self.format(address, limit).await.is_some_and(|format| format >= skep_wire::OLDEST_LIVE_FORMAT)
    }
}
