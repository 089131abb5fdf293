//! `skep service rm`.

use clap::Args;
use skep_client::{Client, Failure, Query};
use skep_rest::{Service, ServiceUpdated};
use skep_terminal::output;
use skep_terminal::{confirm, each, last_failure};

use super::together::{by_stack, path_of};

/// Remove one or more services.
#[derive(Debug, Args)]
pub struct Rm {
    /// Names or ids.
    #[arg(required = true)]
    services: Vec<String>,
}

impl Rm {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let path = |name: &str| format!("/services/{}", Query::segment(name));
        if let [name] = &self.services[..] {
            remove(client, &path(name)).await?;
            return output::line(name);
        }
        let mut found = Vec::new();
        let finding = each(&self.services, async |name| {
            found.push((name.clone(), client.get::<Service>(&path(name)).await?));
            Ok(())
        })
        .await;
        let removing = each(&by_stack(found, |(_, service)| service), async |group| {
            let Some(path) = path_of(group.iter().map(|(_, service)| service), "") else { return Ok(()) };
            remove(client, path.as_str()).await?;
            group.iter().try_for_each(|(name, _)| output::line(name))
        })
        .await;
        last_failure(finding, removing)
    }
}

/// Removes the services that this path names, and prints the managers' warnings.
pub(crate) async fn remove(client: &Client, path: &str) -> Result<(), Failure> {
    let removed: Option<ServiceUpdated> = client.delete(path).await?;
    confirm::warn(&removed.unwrap_or_default().warnings);
    Ok(())
}
