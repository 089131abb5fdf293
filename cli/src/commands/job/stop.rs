//! `skep job stop`.

use clap::Args;
use skep_rest::RunNumber;

use super::command::path;
use crate::client::Client;
use crate::failure::Failure;
use crate::output;

/// Stop the current run of a job, which then counts as failed. Its schedule stays as it is.
#[derive(Debug, Args)]
pub(crate) struct Stop {
    /// Name or id.
    job: String,
}

impl Stop {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let RunNumber { run } = client.post(&format!("{}/stop", path(&self.job)), &()).await?;
        output::line(format!("Stopping run {run} of {}", self.job))
    }
}
