//! `skep volume failover`.

use clap::Args;
use skep_rest::VolumeRequest;

use super::operation::OperationFlags;
use crate::client::Client;
use crate::failure::Failure;

/// Start the tasks of a volume whose node is down from its newest copy. What was written after that copy is not in it.
/// Make sure that the old node is off, unless the volume has "failover: auto".
#[derive(Debug, Args)]
pub(crate) struct Failover {
    #[command(flatten)]
    flags: OperationFlags,
    /// Use the copy even if it is older than max_loss allows.
    #[arg(short, long)]
    force: bool,
    /// Name of the volume.
    volume: String,
    /// The node whose copy is used, instead of the newest.
    node: Option<String>,
}

impl Failover {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let request = VolumeRequest {
            node: self.node.unwrap_or_default(),
            force: self.force,
            ..VolumeRequest::default()
        };
        self.flags.carry_out(client, &self.volume, "failover", request).await
    }
}
