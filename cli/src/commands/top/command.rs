//! `skep top`.

use std::io::IsTerminal;

use clap::Args;
use futures::StreamExt;
use futures::stream::BoxStream;
use skep_rest::Overview;

use super::session;
use crate::client::{Client, Query};
use crate::commands::container;
use crate::failure::Failure;

/// Show nodes, services and tasks by what they use, or the processes of a container.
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

/// Follows the swarm, and with `usage` also what it uses.
pub(crate) async fn overview(
    client: &Client,
    usage: bool,
) -> Result<BoxStream<'static, Result<Overview, Failure>>, Failure> {
    match client.values(Query::new("/overview").with_flag("usage", usage).as_str()).await {
        Err(failure) if failure.is_not_found() => Err(Failure::Invalid(format!(
            "the daemon at {} is too old for this command: upgrade it",
            client.host()
        ))),
        values => Ok(values?.boxed()),
    }
}
