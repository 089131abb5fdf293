//! `skep node rm`.

use clap::Args;
use skep_client::{Client, Failure, Nothing, Query};
use skep_rest::SwarmVolume;
use skep_terminal::confirm::{warn, warn_and_pause};
use skep_terminal::each;
use skep_terminal::output;

use super::change::find;
use super::volumes;

/// Remove one or more nodes from the swarm.
#[derive(Debug, Args)]
pub struct Rm {
    /// Remove the node even if it is up, and without a pause if it has the only copy of a volume.
    #[arg(short, long)]
    force: bool,
    /// Ids or host names.
    #[arg(required = true)]
    nodes: Vec<String>,
}

impl Rm {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let all = volumes::of_services(client).await?;
        self.warn_of_lost_data(client, &all).await;
        let mut removed = Vec::new();
        let outcome = each(&self.nodes, async |name| {
            // If there is no such node, the removal says so.
            let node = find(client, name).await.ok();
            let path = format!("/nodes/{}", Query::segment(name));
            let _: Nothing = client.delete(Query::new(path).with_flag("force", self.force).as_str()).await?;
            removed.extend(node);
            output::line(name)
        })
        .await;
        // What a task starts from depends on all removals.
        for node in &removed {
            volumes::warn(&volumes::without_copies_on(volumes::held_by(&all, node), &removed), true);
        }
        outcome
    }

    async fn warn_of_lost_data(&self, client: &Client, all: &[SwarmVolume]) {
        let mut nodes = Vec::new();
        for name in &self.nodes {
            nodes.extend(find(client, name).await.ok());
        }
        let mut warnings = Vec::from_iter(volumes::last_copies(all, &nodes, self.force));
        if self.force {
            // The warnings after the removal cover the nodes' own volumes.
            warn(&warnings);
            return;
        }
        for node in &nodes {
            warnings
                .extend(volumes::only_data(&volumes::without_copies_on(volumes::held_by(all, node), &nodes)));
        }
        warn_and_pause(&warnings).await;
    }
}
