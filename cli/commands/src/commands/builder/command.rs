//! The commands of `skep builder`.

use clap::Subcommand;
use skep_client::{Client, Failure};

use super::prune;

#[derive(Debug, Subcommand)]
#[command(defer = true)]
pub(crate) enum Command {
    /// Remove the build cache.
    Prune(prune::Prune),
}

impl Command {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        match self {
            Self::Prune(prune) => prune.run(client).await,
        }
    }
}
