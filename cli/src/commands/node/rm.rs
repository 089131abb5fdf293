//! `skep node rm`.

use clap::Args;
use skep_client::{Client, Failure, Nothing, Query};

use super::change::{find, resolve};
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
        if !self.force {
            self.warn_of_lost_data(client).await;
        }
        each(&self.nodes, async |name| {
            // If there is no such node, the removal says so.
            let held = volumes::on(client, &resolve(client, name).await.unwrap_or_default()).await;
            let path = format!("/nodes/{}", Query::segment(name));
            let _: Nothing = client.delete(Query::new(path).with_flag("force", self.force).as_str()).await?;
            volumes::warn(&held, true);
            output::line(name)
        })
        .await
    }

    async fn warn_of_lost_data(&self, client: &Client) {
        let mut nodes = Vec::new();
        for name in &self.nodes {
            nodes.extend(find(client, name).await.ok());
        }
        let hosts = Vec::from_iter(nodes.iter().map(|node| node.description.hostname.as_str()));
        let mut warnings = Vec::new();
        for node in &nodes {
            warnings.extend(volumes::only_data(&volumes::on(client, &node.id).await, &hosts));
        }
        warn_and_pause(&warnings).await;
    }
}
