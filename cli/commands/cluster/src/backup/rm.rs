//! `skep backup rm`.

use clap::Args;
use skep_client::{Client, Failure, Query};
use skep_terminal::each;
use skep_terminal::output;

/// Remove backups, for example manual or damaged ones, and free their space.
#[derive(Debug, Args)]
pub struct Rm {
    /// Ids from "skep backup ls".
    #[arg(required = true, value_parser = clap::builder::NonEmptyStringValueParser::new())]
    ids: Vec<String>,
}

impl Rm {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        each(&self.ids, async |id| {
            let answer: serde_json::Value =
                client.delete(&format!("/backups/{}", Query::segment(id))).await?;
            if let Some(warning) = answer["Warning"].as_str() {
                output::warning(&format!("WARNING: {warning}"));
            }
            output::line(id)
        })
        .await
    }
}
