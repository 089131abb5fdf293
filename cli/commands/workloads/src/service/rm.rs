//! `skep service rm`.

use clap::Args;
use skep_client::{Client, Failure, Query};
use skep_rest::ServiceUpdated;
use skep_terminal::output;
use skep_terminal::{confirm, each};

/// Remove one or more services.
#[derive(Debug, Args)]
pub struct Rm {
    /// Names or ids.
    #[arg(required = true)]
    services: Vec<String>,
}

impl Rm {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        each(&self.services, async |name| {
            remove(client, &format!("/services/{}", Query::segment(name))).await?;
            output::line(name)
        })
        .await
    }
}

/// Removes the services that this path names, and prints the managers' warnings.
pub(crate) async fn remove(client: &Client, path: &str) -> Result<(), Failure> {
    let removed: Option<ServiceUpdated> = client.delete(path).await?;
    confirm::warn(&removed.unwrap_or_default().warnings);
    Ok(())
}
