//! `skep service promote`.

use clap::Args;
use skep_client::{Client, Failure};
use skep_rest::UpdatesChanged;
use skep_terminal::exit_code::WAITING_CODES;
use skep_terminal::output;
use skep_terminal::progress::{Goal, converge};

use super::flags::WaitFlags;
use super::one;

/// End the trial of a canary, and update all tasks to its version. To reject it: skep service rollback.
#[derive(Debug, Args)]
#[command(after_help = WAITING_CODES)]
pub struct Promote {
    #[command(flatten)]
    waiting: WaitFlags,
    /// Name or id.
    service: String,
}

impl Promote {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let (WaitFlags { detach, quiet, timeout }, id) = (self.waiting, one(client, &self.service).await?.id);
        let mut goal = Goal::service(client, &id, timeout, quiet).await?;
        goal.resuming();
        let promoted: UpdatesChanged = client.post(&format!("/services/{id}/promote"), &()).await?;
        promoted.services.into_iter().try_for_each(output::line)?;
        if detach { Ok(()) } else { converge(client, &goal).await }
    }
}
