//! What managers need of the channels of alerts.

use async_trait::async_trait;
use skep_model::{Notice, Receiver};

/// Takes messages to receivers.
#[async_trait]
pub trait Courier: std::fmt::Debug + Send + Sync {
    /// Makes one attempt, which has a time limit.
    ///
    /// # Errors
    /// Why the receiver has not accepted it, for users. The text holds no part of the URL.
    async fn send(&self, receiver: &Receiver, notice: &Notice) -> Result<(), String>;
}
