//! `skep unpause`.

use clap::Args;
use skep_client::{Client, Failure, Nothing, Query};
use skep_terminal::each;
use skep_terminal::output;

/// Unpause all processes within containers.
#[derive(Debug, Args)]
pub struct Unpause {
    /// Names or ids.
    #[arg(required = true)]
    containers: Vec<String>,
}

impl Unpause {
    pub async fn run(self, client: &Client) -> Result<(), Failure> {
        each(&self.containers, async |name| {
            let path = format!("/containers/{}/unpause", Query::segment(name));
            client.post::<Nothing>(&path, &Nothing::Null).await?;
            output::line(name)
        })
        .await
    }
}
