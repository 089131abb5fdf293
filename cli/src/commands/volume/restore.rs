//! `skep volume restore`.

use clap::Args;
use skep_rest::VolumeRequest;

use super::operation::OperationFlags;
use crate::client::Client;
use crate::commands::moment_flag::moment;
use crate::failure::Failure;

/// Restore a volume from a backup. Its tasks run on during the download, and are then restarted. The data that is replaced
/// is kept under another name.
#[derive(Debug, Args)]
pub(crate) struct Restore {
    #[command(flatten)]
    flags: OperationFlags,
    /// Take the last backup up to this time (2026-03-29T03:00), of this age (2h), or with this id; by default the newest.
    #[arg(long, value_name = "TIME", value_parser = moment)]
    at: Option<String>,
    /// Restore into a new volume of this name, and leave the volume and its tasks alone.
    #[arg(long = "as", value_name = "NAME")]
    new_name: Option<String>,
    /// The node for a volume that does not exist yet.
    #[arg(long, value_name = "NODE")]
    node: Option<String>,
    /// The backup target; by default the volume's own.
    #[arg(long, value_name = "NAME")]
    target: Option<String>,
    /// Name of the volume.
    volume: String,
}

impl Restore {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let [at, new_name, node, target] =
            [self.at, self.new_name, self.node, self.target].map(Option::unwrap_or_default);
        let request = VolumeRequest { at, new_name, node, target, ..VolumeRequest::default() };
        self.flags.carry_out(client, &self.volume, "restore", request).await
    }
}
