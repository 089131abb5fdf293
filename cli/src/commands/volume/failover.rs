//! `skep volume failover`.

use clap::Args;
use skep_rest::{SwarmVolume, VolumeRequest};

use super::operation::OperationFlags;
use crate::client::Client;
use crate::failure::Failure;
use crate::output;
use crate::progress::volume::swarm_volumes;

/// Start the tasks of a volume whose node is down from its newest copy. What was written after that copy is not in it.
/// Make sure that the old node is off, unless the volume has "failover: auto".
#[derive(Debug, Args)]
pub(crate) struct Failover {
    #[command(flatten)]
    flags: OperationFlags,
    /// Use the copy even if it is older than max_loss allows, or the node is up.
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
        let all = swarm_volumes(client).await?;
        let has_lease = |own: &SwarmVolume| own.protection.as_ref().is_some_and(|it| it.auto_failover);
        let unfenced = all
            .iter()
            .find(|own| own.name == self.volume && own.in_use && own.node_state == "down" && !has_lease(own));
        self.flags.carry_out(client, &self.volume, "failover", request).await?;
        if let Some(SwarmVolume { hostname, .. }) = unfenced {
            output::warning(&format!(
                "WARNING: if {hostname} is only cut off, the old task still runs there. Make sure that it is off."
            ));
        }
        Ok(())
    }
}
