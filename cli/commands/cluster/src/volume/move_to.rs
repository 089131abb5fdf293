//! `skep volume move`.

use clap::Args;
use skep_client::{Client, Failure};
use skep_rest::VolumeRequest;

use super::operation::OperationFlags;

/// Move a volume to another node, with its tasks and the other volumes that they mount. The tasks stop only for the last
/// changes.
#[derive(Debug, Args)]
pub struct Move {
    #[command(flatten)]
    flags: OperationFlags,
    /// Name of the volume.
    volume: String,
    /// Id or host name; by default the best node for its tasks.
    node: Option<String>,
}

impl Move {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let request = VolumeRequest { node: self.node.unwrap_or_default(), ..VolumeRequest::default() };
        self.flags.carry_out(client, &self.volume, "move", request).await
    }
}
