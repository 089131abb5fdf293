//! `skep job stop`.

use clap::Args;
use skep_rest::RunNumber;

use super::command::path;
use crate::client::Client;
use crate::failure::Failure;
use crate::output;

/// Stop the current run of a job, or a service's pre-start step. It then counts as failed. A schedule stays as it is.
#[derive(Debug, Args)]
pub(crate) struct Stop {
    /// Name or id.
    job: String,
}

impl Stop {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let RunNumber { run } = client.post(&format!("{}/stop", path(&self.job)), &()).await?;
        let what = if run == 0 { "the pre_start step".into() } else { format!("run {run}") };
        output::line(format!("Stopping {what} of {}", self.job))
    }
}
