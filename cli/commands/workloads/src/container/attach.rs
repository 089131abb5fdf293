//! `skep attach`.

use clap::Args;
use serde_json::Value;
use skep_client::{Client, Failure, Query};
use skep_rest::ContainerInspect;

use super::attached;
use super::detach_keys::DetachFlag;
use super::session::Session;
use super::signals::OnSignal;
use crate::names::on_this_node;

/// Attach to a running container's output and input.
#[derive(Debug, Args)]
pub struct Attach {
    #[command(flatten)]
    detach: DetachFlag,
    /// Do not forward standard input to the container.
    #[arg(long)]
    no_stdin: bool,
    /// Proxy all received signals to the container's program.
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_value = "true", default_missing_value = "true")]
    sig_proxy: bool,
    /// Its name or id.
    container: String,
}

impl Attach {
    pub async fn run(self, client: &Client) -> Result<(), Failure> {
        let name = on_this_node(client, &self.container).await?;
        let container: ContainerInspect =
            client.get(&format!("/containers/{}/json", Query::segment(&name))).await?;
        let refused = |text: &str| Err(Failure::Invalid(text.into()));
        match container.state.status.as_str() {
            "running" => {}
            "paused" => return refused("You cannot attach to a paused container, unpause it first"),
            "restarting" => {
                return refused("You cannot attach to a restarting container, wait until it is running");
            }
            _ => return refused("You cannot attach to a stopped container, start it first"),
        }
        let is = |key: &str| container.config.get(key).and_then(Value::as_bool).unwrap_or_default();
        let session = Session {
            removes: false,
            terminal: is("Tty"),
            types: is("OpenStdin") && !self.no_stdin,
            on_signal: if self.sig_proxy { OnSignal::Passes } else { OnSignal::Ends },
            detach: self.detach.keys(),
        };
        session.check()?;
        attached::attach(client, &container.id, session).await
    }
}
