//! `skep container create` and `skep create`.

use clap::Args;
use skep_client::{Client, Failure};
use skep_terminal::output;

use super::flags::Flags;

/// Create a container on this node without starting it.
#[derive(Debug, Args)]
#[command(disable_help_flag = true)]
pub struct Create {
    #[command(flatten)]
    flags: Flags,
}

impl Create {
    pub async fn run(self, client: &Client) -> Result<(), Failure> {
        output::line(self.flags.create(client, false).await?)
    }
}
