//! `skep container create` and `skep create`.

use clap::Args;
use skep_client::{Client, Failure};

use super::flags::Flags;
use crate::output;

/// Create a container on this node without starting it.
#[derive(Debug, Args)]
#[command(disable_help_flag = true)]
pub(crate) struct Create {
    #[command(flatten)]
    flags: Flags,
}

impl Create {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        output::line(self.flags.create(client, false).await?)
    }
}
