//! Connects the manager to the channels of alerts.

use skep_macros::boxed_async;
use skep_manager::alerts::Courier;
use skep_model::{Notice, Receiver, SendFailure};
use skep_runtime::Env;

#[derive(Debug)]
pub(super) struct AlertCourier(pub(super) Env);

#[boxed_async]
impl Courier for AlertCourier {
    async fn send(&self, receiver: &Receiver, notice: &Notice) -> Result<(), SendFailure> {
        skep_alerts::send(&self.0, receiver, notice).await
    }
}
