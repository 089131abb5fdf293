//! `skep service restart`.

use clap::Args;
use skep_client::{Client, Failure};
use skep_terminal::each;
use skep_terminal::exit_code::WAITING_CODES;
use skep_terminal::output;

use super::flags::WaitFlags;
use super::one;
use super::state::{Change, change_one};

/// Restart the tasks of one or more services.
///
/// New tasks replace the old ones step by step, as the service's update settings say.
#[derive(Debug, Args)]
#[command(after_help = WAITING_CODES)]
pub struct Restart {
    #[command(flatten)]
    waiting: WaitFlags,
    /// Names or ids.
    #[arg(required = true, value_name = "SERVICE")]
    services: Vec<String>,
}

impl Restart {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        each(&self.services, async |name| {
            let service = one(client, name).await?;
            output::line(name)?;
            Box::pin(change_one(client, service, Change::Restart, &self.waiting)).await
        })
        .await
    }
}
