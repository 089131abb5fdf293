//! `skep node ps`.

use clap::Args;
use skep_client::{Client, Failure};
use skep_terminal::tasks::TaskFlags;

use super::resolve;

/// List tasks on one or more nodes (default: this node).
#[derive(Debug, Args)]
pub struct Ps {
    #[command(flatten)]
    flags: TaskFlags,
    /// Ids or host names [default: self].
    nodes: Vec<String>,
}

impl Ps {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let mut filters = self.flags.filters()?;
        let own = ["self".to_owned()];
        let nodes = if self.nodes.is_empty() { own.as_slice() } else { &self.nodes };
        for name in nodes {
            filters.add("node", &resolve(client, name).await?);
        }
        self.flags.print(client, &filters).await
    }
}
