//! `skep top`.

use std::io::IsTerminal;

use clap::Args;
use skep_client::{Client, Failure};
use skep_workload_commands::container;

use super::session;

/// Show live resource usage of nodes, services and tasks, or the processes of a container.
#[derive(Debug, Args)]
pub(crate) struct Top {
    /// Name or id of a container. Without it, the whole swarm is shown until you press q.
    container: Option<String>,
}

impl Top {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        match self.container {
            Some(container) => container::top::Top { container }.run(client).await,
            None if std::io::stdin().is_terminal() && std::io::stdout().is_terminal() => {
                Box::pin(session::run(client)).await
            }
            None => {
                Err(Failure::Usage("skep top needs a terminal or the name of a container; with ssh, use -t"))
            }
        }
    }
}
