//! `skep volume cancel`.

use clap::Args;
use skep_client::{Client, Failure};
use skep_rest::{VolumeOperation, VolumeRequest};

use super::operation::path;
use crate::output;

/// Cancel the move, failover, backup or restore of a volume. Its data stays as it was.
#[derive(Debug, Args)]
pub(crate) struct Cancel {
    /// Slot of the replica that has the volume, if several have one of this name.
    #[arg(long, value_name = "NUMBER")]
    slot: Option<u32>,
    /// The node whose volume is meant, if several have one of this name.
    #[arg(long, value_name = "NODE")]
    from: Option<String>,
    /// Name of the volume.
    volume: String,
}

impl Cancel {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let request = VolumeRequest {
            slot: self.slot,
            from: self.from.clone().unwrap_or_default(),
            ..VolumeRequest::default()
        };
        let _: VolumeOperation = client.post(&path(&self.volume, "cancel"), &request).await?;
        output::line(self.volume)
    }
}
