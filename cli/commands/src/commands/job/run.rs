//! `skep job run`.

use clap::Args;
use skep_client::{Client, Failure};
use skep_rest::RunNumber;
use skep_terminal::output;
use skep_terminal::progress::run_ended;
use skep_workload_commands::service::flags::WaitFlags;

use super::path::path;

/// Run a job now, show its output, and wait until it has ended. Its schedule stays as it is.
#[derive(Debug, Args)]
#[command(
    after_help = "Exit code: 0 if the run succeeded, 1 if it was refused, 3 if it failed, 4 if --timeout ran out."
)]
pub(crate) struct Run {
    #[command(flatten)]
    waiting: WaitFlags,
    /// Name or id.
    job: String,
}

impl Run {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let (path, WaitFlags { detach, quiet, timeout }) = (path(&self.job), self.waiting);
        let RunNumber { run } = client.post(&format!("{path}/run"), &()).await?;
        if detach {
            return output::line(run.to_string());
        }
        run_ended(client, &path, run, timeout, quiet).await
    }
}
