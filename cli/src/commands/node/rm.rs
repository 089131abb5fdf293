//! `skep node rm`.

use clap::Args;
use skep_client::{Client, Failure, Nothing, Query};

use super::change::resolve;
use super::volumes;
use crate::commands::confirm::warn_and_pause;
use crate::commands::each;
use crate::output;

/// Remove one or more nodes from the swarm.
#[derive(Debug, Args)]
pub(crate) struct Rm {
    /// Remove the node even if it is up, and without a pause if it has the only copy of a volume.
    #[arg(short, long)]
    force: bool,
    /// Ids or host names.
    #[arg(required = true)]
    nodes: Vec<String>,
}

impl Rm {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        // If there is no such node, the removal says so.
        let volumes_on =
            async |name: &str| volumes::on(client, &resolve(client, name).await.unwrap_or_default()).await;
        if !self.force {
            let mut warnings = Vec::new();
            for name in &self.nodes {
                warnings.extend(volumes::only_data(&volumes_on(name).await));
            }
            warn_and_pause(&warnings).await;
        }
        each(&self.nodes, async |name| {
            let held = volumes_on(name).await;
            let path = format!("/nodes/{}", Query::segment(name));
            let _: Nothing = client.delete(Query::new(path).with_flag("force", self.force).as_str()).await?;
            volumes::warn(&held, true);
            output::line(name)
        })
        .await
    }
}
