//! `skep container inspect`.

use clap::Args;
use serde_json::Value;
use skep_client::{Client, Failure, Query};
use skep_terminal::output::inspected;

/// Display detailed information on one or more containers.
#[derive(Debug, Args)]
pub struct Inspect {
    /// Format output: 'json', or a template like '{{.State.Pid}}'.
    #[arg(short, long, value_name = "FORMAT")]
    format: Option<String>,
    /// Display total file sizes.
    #[arg(short, long)]
    size: bool,
    /// Names or ids.
    #[arg(required = true)]
    containers: Vec<String>,
}

impl Inspect {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let mut found = Vec::new();
        for name in &self.containers {
            let query = Query::new(format!("/containers/{}/json", Query::segment(name)));
            found.push(client.get::<Value>(query.with_flag("size", self.size).as_str()).await?);
        }
        inspected(found, self.format.as_deref())
    }
}
