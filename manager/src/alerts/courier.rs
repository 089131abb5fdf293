//! What managers need of the channels of alerts.

use skep_macros::boxed_async;
use skep_model::{Notice, Receiver, SendFailure};

/// Takes messages to receivers.
#[boxed_async]
pub trait Courier: std::fmt::Debug + Send + Sync {
    /// Makes one attempt, which has a time limit.
    ///
    /// # Errors
    /// If the receiver has not accepted it.
    async fn send(&self, receiver: &Receiver, notice: &Notice) -> Result<(), SendFailure>;
}
