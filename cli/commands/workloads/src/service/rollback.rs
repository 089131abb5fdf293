//! `skep service rollback`.

use clap::Args;
use skep_client::{Client, Failure, Query};
use skep_rest::ServiceUpdated;
use skep_terminal::exit_code::WAITING_CODES;
use skep_terminal::output;
use skep_terminal::progress::{Goal, converge};

use super::flags::WaitFlags;
use super::one;
use crate::rollback_flags::RollbackFlags;

/// Revert changes to a service's configuration.
///
/// As in Docker, a second rollback undoes the first. skep stack rollback goes further back instead.
#[derive(Debug, Args)]
#[command(after_help = WAITING_CODES)]
pub struct Rollback {
    #[command(flatten)]
    waiting: WaitFlags,
    #[command(flatten)]
    undoing: RollbackFlags,
    /// Name or id.
    service: String,
}

impl Rollback {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        roll_back(client, &self.service, &self.waiting, self.undoing).await
    }
}

/// Rolls a service back to its previous spec and waits.
pub(super) async fn roll_back(
    client: &Client,
    name: &str,
    waiting: &WaitFlags,
    undoing: RollbackFlags,
) -> Result<(), Failure> {
    let service = one(client, name).await?;
    if service.previous_spec.is_none() {
        return Err(Failure::Invalid(format!(
            "service {name} does not have a previous specification to roll back to"
        )));
    }
    let goal = Goal::service(client, &service.id, waiting.timeout, waiting.quiet).await?;
    let path = Query::new(format!("/services/{}/update", service.id))
        .with("version", service.version.index.to_string())
        .with("rollback", "previous")
        .with_flag("liftRestrictions", undoing.lift_restrictions)
        .with_flag("restoreSecrets", undoing.restore_secrets);
    let done: ServiceUpdated = client.post(path.as_str(), &service.spec).await?;
    done.warnings.iter().for_each(|warning| output::warning(&format!("WARNING: {warning}")));
    output::line(name)?;
    if waiting.detach { Ok(()) } else { converge(client, &goal.rolling_back()).await }
}
