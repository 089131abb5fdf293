//! `skep node rm`.

use clap::Args;
use skep_client::{Client, Failure, Nothing, Query};
use skep_rest::ChangePlan;
use skep_terminal::confirm::warn_of;
use skep_terminal::each;
use skep_terminal::output;

/// Remove one or more nodes from the swarm.
#[derive(Debug, Args)]
pub struct Rm {
    /// Remove the node even if it is up.
    #[arg(short, long)]
    force: bool,
    /// Ids or host names.
    #[arg(required = true)]
    nodes: Vec<String>,
}

impl Rm {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        each(&self.nodes, async |name| {
            let removal =
                Query::new(format!("/nodes/{}", Query::segment(name))).with_flag("force", self.force);
            match client.delete::<ChangePlan>(&format!("/plan{}", removal.as_str())).await {
                Ok(plan) => warn_of(&plan.findings),
                // A dead node keeps a swarm from being upgraded.
                Err(Failure::TooOld(_)) if self.force => {}
                Err(failure) => return Err(failure),
            }
            let _: Nothing = client.delete(removal.as_str()).await?;
            output::line(name)
        })
        .await
    }
}
