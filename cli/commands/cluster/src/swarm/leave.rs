//! `skep swarm leave`.

use clap::Args;
use skep_client::{Client, Failure, Nothing, Query};
use skep_terminal::output;

/// Leave the swarm.
#[derive(Debug, Args)]
pub struct Leave {
    /// Force this node to leave the swarm, ignoring warnings.
    #[arg(short, long)]
    force: bool,
}

impl Leave {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let query = Query::new("/swarm/leave").with_flag("force", self.force);
        let _: Nothing = client.post(query.as_str(), &Nothing::Null).await?;
        output::line("Node left the swarm.")
    }
}
