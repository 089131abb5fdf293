//! The commands of `skep job`.

use clap::Subcommand;
use skep_client::{Client, Failure};

use super::{history, logs, ls, run, stop, suspend};

#[derive(Debug, Subcommand)]
#[command(defer = true)]
pub(crate) enum Command {
    /// List the runs of a job, including skipped and missed ones.
    History(history::History),
    /// Fetch the output of a run.
    Logs(logs::Logs),
    /// List jobs with their last result and next run.
    #[command(alias = "list")]
    Ls(ls::Ls),
    /// Resume the schedules of one or more jobs.
    Resume(suspend::Jobs),
    /// Run a job now.
    Run(run::Run),
    /// Stop the current run of a job, or a service's pre-start step.
    Stop(stop::Stop),
    /// Skip the scheduled runs of one or more jobs until they are resumed.
    Suspend(suspend::Jobs),
}

impl Command {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        match self {
            Self::History(history) => history.run(client).await,
            Self::Logs(logs) => logs.run(client).await,
            Self::Ls(ls) => ls.run(client).await,
            Self::Resume(jobs) => jobs.suspend(client, false).await,
            Self::Suspend(jobs) => jobs.suspend(client, true).await,
            Self::Run(run) => run.run(client).await,
            Self::Stop(stop) => stop.run(client).await,
        }
    }
}
