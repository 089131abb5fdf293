//! The commands of `skep network`.

use clap::Subcommand;
use skep_client::{Client, Failure};

use super::{connect, create, disconnect, inspect, ls, prune, rm};

#[derive(Debug, Subcommand)]
#[command(defer = true)]
pub(crate) enum Command {
    /// Connect a container to a network.
    Connect(connect::Connect),
    /// Create a network.
    Create(Box<create::Create>),
    /// Disconnect a container from a network.
    Disconnect(disconnect::Disconnect),
    /// Display detailed information on one or more networks.
    Inspect(inspect::Inspect),
    /// List networks.
    #[command(alias = "list")]
    Ls(ls::Ls),
    /// Remove all unused networks that do not belong to stacks.
    Prune(prune::Prune),
    /// Remove one or more networks.
    #[command(alias = "remove")]
    Rm(rm::Rm),
}

impl Command {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        match self {
            Self::Connect(connect) => connect.run(client).await,
            Self::Create(create) => create.run(client).await,
            Self::Disconnect(disconnect) => disconnect.run(client).await,
            Self::Inspect(inspect) => inspect.run(client).await,
            Self::Ls(ls) => ls.run(client).await,
            Self::Prune(prune) => prune.run(client).await,
            Self::Rm(rm) => rm.run(client).await,
        }
    }
}
