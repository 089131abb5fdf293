//! `skep job logs`.

use clap::Args;
use skep_client::{Client, Failure};
use skep_rest::Job;
use skep_workload_commands::log_flags::LogFlags;
use skep_workload_commands::service_lines::ServiceLines;

use super::path::path;

/// Fetch the output of a run.
#[derive(Debug, Args)]
pub(crate) struct Logs {
    #[command(flatten)]
    flags: LogFlags,
    /// Name or id.
    job: String,
    /// A number from skep job history [default: the last run].
    run: Option<u64>,
}

impl Logs {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let Job { name, runs, .. } = client.get(&path(&self.job)).await?;
        let kept = runs
            .iter()
            .filter(|run| !run.tasks.is_empty())
            .map(|run| run.run.to_string())
            .collect::<Vec<_>>()
            .join(", ");
        let found = runs.iter().find(|run| run.run != 0 && self.run.is_none_or(|wanted| wanted == run.run));
        let Some(tasks) = found.map(|run| &run.tasks).filter(|tasks| !tasks.is_empty()) else {
            return Err(Failure::Invalid(match self.run.or(found.map(|run| run.run)) {
                None => format!("job {name} has not run yet"),
                Some(run) => {
                    let others =
                        if kept.is_empty() { String::new() } else { format!("; available runs: {kept}") };
                    format!(
                        "job {name} has no output for run {run}{others}. \"skep logs --since TIME {name}\" also reads older runs"
                    )
                }
            }));
        };
        for task in tasks {
            let path = format!("/tasks/{task}/logs");
            if tasks.len() == 1 {
                self.flags.copy(client, &path).await?;
            } else {
                self.flags
                    .show(
                        client,
                        &path,
                        ServiceLines::read(client, false, false, self.flags.details()).await?,
                    )
                    .await?;
            }
        }
        Ok(())
    }
}
