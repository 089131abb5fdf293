//! `skep service rm`.

use clap::Args;
use skep_client::{Client, Failure, Nothing, Query};
use skep_terminal::each;
use skep_terminal::output;

/// Remove one or more services.
#[derive(Debug, Args)]
pub struct Rm {
    /// Names or ids.
    #[arg(required = true)]
    services: Vec<String>,
}

impl Rm {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let mut removed = Vec::new();
        let outcome = each(&self.services, async |name| {
            let path = format!("/services/{}", Query::segment(name));
            // If there is no such service, the removal says so.
            let service = client.get::<skep_rest::Service>(&path).await.ok();
            let _: Nothing = client.delete(&path).await?;
            removed.extend(service);
            output::line(name)
        })
        .await;
        super::opened_routes::warn_of_opened_routes(client, &removed).await;
        outcome
    }
}
