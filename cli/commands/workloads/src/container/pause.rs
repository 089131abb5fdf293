//! `skep pause`.

use clap::Args;
use skep_client::{Client, Failure, Nothing, Query};
use skep_terminal::each;
use skep_terminal::output;

/// Pause all processes within containers.
#[derive(Debug, Args)]
pub struct Pause {
    /// Names or ids.
    #[arg(required = true)]
    containers: Vec<String>,
}

impl Pause {
    pub async fn run(self, client: &Client) -> Result<(), Failure> {
        each(&self.containers, async |name| {
            let path = format!("/containers/{}/pause", Query::segment(name));
            client.post::<Nothing>(&path, &Nothing::Null).await?;
            output::line(name)
        })
        .await
    }
}
