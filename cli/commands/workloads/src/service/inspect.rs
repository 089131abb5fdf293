//! `skep service inspect`, and looking up a service.

use clap::Args;
use serde_json::Value;
use skep_client::{Client, Failure, Query};
use skep_rest::Service;
use skep_terminal::output;
use skep_terminal::output::inspected;

use super::pretty;

/// Display detailed information on one or more services.
#[derive(Debug, Args)]
pub struct Inspect {
    /// Format output: 'json', or a template like '{{.Spec.Name}}'.
    #[arg(short, long, value_name = "FORMAT")]
    format: Option<String>,
    /// Print the information in a human friendly format.
    #[arg(long, conflicts_with = "format")]
    pretty: bool,
    /// Names or ids.
    #[arg(required = true)]
    services: Vec<String>,
}

impl Inspect {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        if self.pretty {
            for name in &self.services {
                pretty::lines(&one(client, name).await?).into_iter().try_for_each(output::single_line)?;
            }
            return Ok(());
        }
        let mut found = Vec::new();
        for name in &self.services {
            found.push(client.get::<Value>(&path(name)).await?);
        }
        inspected(found, self.format.as_deref())
    }
}

/// Looks up a service by name or id.
pub async fn one(client: &Client, name: &str) -> Result<Service, Failure> {
    client.get(&path(name)).await
}

/// The API's path for a service.
pub(super) fn path(name: &str) -> String {
    format!("/services/{}", Query::segment(name))
}
