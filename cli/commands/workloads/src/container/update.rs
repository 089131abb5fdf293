//! `skep update`.

use clap::Args;
use skep_client::{Client, Failure, Query};
use skep_rest::{ContainerUpdated, HostConfig};
use skep_terminal::each;
use skep_terminal::output;

use super::shares::Shares;

/// Update the limits and the restart policy of containers. What is not named stays as it is.
#[derive(Debug, Args)]
pub struct Update {
    #[command(flatten)]
    shares: Shares,
    /// Names or ids.
    #[arg(required = true)]
    containers: Vec<String>,
}

impl Update {
    pub async fn run(self, client: &Client) -> Result<(), Failure> {
        let mut wanted = HostConfig::default();
        self.shares.put(&mut wanted);
        each(&self.containers, async |name| {
            let path = format!("/containers/{}/update", Query::segment(name));
            let updated: ContainerUpdated = client.post(&path, &wanted).await?;
            output::line(name)?;
            updated.warnings.iter().flatten().for_each(|warning| output::warning(warning));
            Ok(())
        })
        .await
    }
}
