//! `skep top`.

use std::io::IsTerminal;

use clap::Args;
use futures::StreamExt;
use futures::stream::BoxStream;
use skep_client::contexts::Contexts;
use skep_client::{Client, Failure, Query};
use skep_rest::Overview;

use super::session;
use crate::commands::container;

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

/// The name that the user has given to this daemon, if a context has its address.
pub(crate) fn context_name(client: &Client) -> Option<String> {
    let contexts = Contexts::read().ok()?;
    contexts.all().iter().find(|(_, context)| context.host == client.host()).map(|(name, _)| name.clone())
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
