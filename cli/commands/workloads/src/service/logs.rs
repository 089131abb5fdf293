//! `skep service logs`.

use clap::Args;
use skep_client::{Client, Failure, Query};

use super::one;
use crate::log_flags::LogFlags;
use crate::service_lines::ServiceLines;

/// Fetch the logs of a service or task.
#[derive(Debug, Args)]
pub struct Logs {
    #[command(flatten)]
    flags: LogFlags,
    /// Do not include task ids in the lines.
    #[arg(long)]
    no_task_ids: bool,
    /// Do not truncate ids.
    #[arg(long)]
    no_trunc: bool,
    /// Show lines unchanged, without the task's name.
    #[arg(long)]
    raw: bool,
    /// Name or id of a service, or id of a task.
    service: String,
}

impl Logs {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let lines = async || match self.raw {
            true => Ok(None),
            false => ServiceLines::read(client, self.no_task_ids, self.no_trunc, self.flags.details())
                .await
                .map(Some),
        };
        let path = match one(client, &self.service).await {
            Ok(service) => format!("/services/{}/logs", service.id),
            Err(failure) if failure.is_not_found() => {
                let path = format!("/tasks/{}", Query::segment(&self.service));
                let Ok(task) = client.get::<skep_rest::Task>(&path).await else {
                    return self.flags.show_removed(client, &self.service, lines().await?, failure).await;
                };
                format!("/tasks/{}/logs", task.id)
            }
            Err(failure) => return Err(failure),
        };
        match lines().await? {
            Some(lines) => self.flags.show(client, &path, lines).await,
            None => self.flags.copy(client, &path).await,
        }
    }
}
