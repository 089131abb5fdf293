//! `pause` and `resume` of `skep service` and `skep stack`.

use clap::Args;
use skep_client::{Client, Failure};
use skep_rest::UpdatesChanged;
use skep_terminal::exit_code::WAITING_CODES;
use skep_terminal::output;
use skep_terminal::progress::{Goal, converge};
use skep_terminal::stack_services::stack_path;

use super::service::flags::WaitFlags;
use super::service::one;

/// Whose updates are meant.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PauseScope {
    Service,
    Stack,
}

/// Pause an update that is in progress. Tasks that have begun to change finish, and no further one is replaced.
#[derive(Debug, Args)]
pub struct Pause {
    /// Name of the service or stack.
    name: String,
}

/// Continue a paused update, also one that a failure has paused.
#[derive(Debug, Args)]
#[command(after_help = WAITING_CODES)]
pub struct Resume {
    #[command(flatten)]
    waiting: WaitFlags,
    /// Name of the service or stack.
    name: String,
}

impl Pause {
    pub(crate) async fn run(self, of: PauseScope, client: &Client) -> Result<(), Failure> {
        let path = match of {
            PauseScope::Service => format!("/services/{}", one(client, &self.name).await?.id),
            PauseScope::Stack => stack_path(&self.name),
        };
        change(client, &format!("{path}/pause")).await
    }
}

impl Resume {
    pub(crate) async fn run(self, of: PauseScope, client: &Client) -> Result<(), Failure> {
        let WaitFlags { detach, quiet, timeout } = self.waiting;
        let (path, mut goal) = match of {
            PauseScope::Service => {
                let id = one(client, &self.name).await?.id;
                (format!("/services/{id}"), Goal::service(client, &id, timeout, quiet).await?)
            }
            PauseScope::Stack => {
                (stack_path(&self.name), Goal::stack(client, &self.name, timeout, quiet).await?)
            }
        };
        goal.resuming();
        change(client, &format!("{path}/resume")).await?;
        if detach { Ok(()) } else { converge(client, &goal).await }
    }
}

async fn change(client: &Client, path: &str) -> Result<(), Failure> {
    client.post::<UpdatesChanged>(path, &()).await?.services.into_iter().try_for_each(output::line)
}
