//! `skep job stop`.

use clap::Args;
use skep_client::{Client, Failure, Nothing, Query};
use skep_rest::RunNumber;
use skep_terminal::output;

use super::path::path;

/// Stop the current run of a job, a service's pre-start step, or a one-off command. It then counts as failed. A schedule stays as it is.
#[derive(Debug, Args)]
pub(crate) struct Stop {
    /// Name or id; for a one-off command, the id of its task.
    job: String,
}

impl Stop {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let RunNumber { run } = match client.post(&format!("{}/stop", path(&self.job)), &()).await {
            Err(failure) if failure.is_not_found() => {
                let path = format!("/tasks/{}/stop", Query::segment(&self.job));
                let stopped = client.post::<Nothing>(&path, &()).await;
                stopped.map_err(|other| if other.is_not_found() { failure } else { other })?;
                return output::line(format!("Stopping task {}", self.job));
            }
            answer => answer?,
        };
        let what = if run == 0 { "the pre_start step".into() } else { format!("run {run}") };
        output::line(format!("Stopping {what} of {}", self.job))
    }
}
