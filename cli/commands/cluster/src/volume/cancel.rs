//! `skep volume cancel`.

use clap::Args;
use skep_client::{Client, Failure};

use super::operation::ChosenVolume;

/// Cancel the move, failover, backup or restore of a volume. Its data stays as it was.
#[derive(Debug, Args)]
pub struct Cancel {
    #[command(flatten)]
    volume: ChosenVolume,
}

impl Cancel {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        self.volume.request(client, "cancel").await
    }
}
