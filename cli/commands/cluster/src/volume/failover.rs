//! `skep volume failover`.

use clap::Args;
use skep_client::{Client, Failure};
use skep_rest::{SwarmVolume, VolumeRequest};
use skep_terminal::output;
use skep_terminal::progress::volume::swarm_volumes;

use super::operation::OperationFlags;

/// Start the tasks of a volume from its newest copy, because its node is down or it is behind that copy.
/// What was written after that copy is not in it.
/// Make sure that the old node is off, unless the volume has "failover: auto".
#[derive(Debug, Args)]
pub struct Failover {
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
        let warning = cut_off_warning(&swarm_volumes(client).await?, &self.volume);
        let done = self.flags.carry_out(client, &self.volume, "failover", request).await;
        // It goes on after Ctrl-C.
        if matches!(done, Ok(()) | Err(Failure::Ended(_))) {
            warning.iter().for_each(|text| output::warning(text));
        }
        done
    }
}

/// A warning if the volume's task may run on although its node is down.
pub(super) fn cut_off_warning(all: &[SwarmVolume], volume: &str) -> Option<String> {
    let has_lease = |own: &SwarmVolume| own.protection.as_ref().is_some_and(|it| it.auto_failover);
    let SwarmVolume { hostname, .. } = all
        .iter()
        .find(|own| own.name == volume && own.in_use && own.node_state == "down" && !has_lease(own))?;
    Some(format!(
        "WARNING: if {hostname} is only cut off, the old task still runs there. Make sure that it is off."
    ))
}
