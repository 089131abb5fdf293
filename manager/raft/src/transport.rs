//! How messages reach other managers.

use skep_macros::boxed_async;

use crate::message::RaftMessage;

/// Sends a message and returns the answer. The receiving side passes the message to
/// [`crate::RaftNode::receive`] and returns the resulting bytes unchanged.
#[boxed_async]
pub trait Transport: Send + Sync + 'static {
    /// Sends a message to the member `target`, whose last known address is `address`. Needs no timeout of its
    /// own (the caller drops the future) and no retries.
    ///
    /// # Errors
    /// [`TransportError`], which tells whether the message may have arrived.
    async fn call(&self, target: u64, address: &str, message: RaftMessage)
    -> Result<Vec<u8>, TransportError>;
}

/// Why there is no answer.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum TransportError {
    /// The member cannot be reached. Trying again at once is useless.
    #[error("unreachable: {0}")]
    Unreachable(String),
    /// The connection broke on the way; the message may have arrived.
    #[error("failed: {0}")]
    Failed(String),
}
