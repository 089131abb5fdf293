//! The commands of `skep secret` and `skep config`.

use clap::Subcommand;
use skep_client::{Client, Failure};

use super::{Noun, create, inspect, ls, purge, rm, update};

#[derive(Debug, Subcommand)]
#[command(defer = true)]
pub(crate) enum Command {
    /// Create a secret or config from a file or standard input.
    Create(create::Create),
    /// Display detailed information on one or more secrets or configs.
    Inspect(inspect::Inspect),
    /// List secrets or configs.
    #[command(alias = "list")]
    Ls(ls::Ls),
    /// Delete all earlier contents, so that no rollback brings them back.
    Purge(purge::Purge),
    /// Remove one or more secrets or configs.
    #[command(alias = "remove")]
    Rm(rm::Rm),
    /// Replace the content and update the services that use it, or change the labels.
    Update(update::Update),
}

impl Command {
    pub(crate) async fn run(self, noun: Noun, client: &Client) -> Result<(), Failure> {
        match self {
            Self::Create(create) => create.run(noun, client).await,
            Self::Inspect(inspect) => inspect.run(noun, client).await,
            Self::Ls(ls) => ls.run(noun, client).await,
            Self::Purge(purge) => purge.run(noun, client).await,
            Self::Rm(rm) => rm.run(noun, client).await,
            Self::Update(update) => update.run(noun, client).await,
        }
    }
}
