//! `skep wait`.

use clap::Args;
use skep_client::{Client, Failure, Nothing, Query};
use skep_rest::ExitResult;
use skep_terminal::each;
use skep_terminal::output;

/// Wait until containers stop, then print their exit codes.
#[derive(Debug, Args)]
pub struct Wait {
    /// Names or ids.
    #[arg(required = true)]
    containers: Vec<String>,
}

impl Wait {
    pub async fn run(self, client: &Client) -> Result<(), Failure> {
        each(&self.containers, async |name| {
            let path = format!("/containers/{}/wait", Query::segment(name));
            let ended: Option<ExitResult> = client.post(&path, &Nothing::Null).await?;
            let ended = ended.ok_or_else(|| {
                Failure::operation(
                    format!("lost the connection while waiting for {name}"),
                    "the daemon is shutting down",
                )
            })?;
            output::line(ended.status_code.to_string())
        })
        .await
    }
}
