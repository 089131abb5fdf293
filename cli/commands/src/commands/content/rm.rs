//! `skep secret rm` and `skep config rm`.

use clap::Args;
use skep_client::{Client, Failure, Nothing};
use skep_terminal::each;
use skep_terminal::output;

use super::noun::Noun;

/// Remove one or more secrets or configs.
#[derive(Debug, Args)]
pub(crate) struct Rm {
    /// Names or ids.
    #[arg(required = true)]
    names: Vec<String>,
}

impl Rm {
    pub(crate) async fn run(self, noun: Noun, client: &Client) -> Result<(), Failure> {
        each(&self.names, async |name| {
            let _: Nothing = client.delete(&noun.path(name)).await?;
            output::line(name)
        })
        .await
    }
}
