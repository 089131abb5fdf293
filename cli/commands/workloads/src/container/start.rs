//! `skep start`.

use clap::Args;
use serde_json::Value;
use skep_client::{Client, Failure, Query};
use skep_rest::ContainerInspect;
use skep_terminal::each;

use super::attached;
use super::detach_keys::DetachFlag;
use super::session::Session;
use super::signals::OnSignal;
use crate::project_names::full_names;
use crate::service::state::{Change, change};

/// Start containers, and services or stacks that were stopped.
#[derive(Debug, Args)]
pub struct Start {
    /// Show the container's output, and exit with its exit code.
    #[arg(short, long)]
    attach: bool,
    /// Forward standard input to the container.
    #[arg(short, long)]
    interactive: bool,
    #[command(flatten)]
    detach: DetachFlag,
    /// Names or ids; in a project's directory also its services [default: the whole project].
    containers: Vec<String>,
}

impl Start {
    pub async fn run(self, client: &Client) -> Result<(), Failure> {
        if self.attach || self.interactive {
            if self.containers.is_empty() {
                return Err(Failure::Usage("name the container to attach to"));
            }
            let [name] = self.containers.as_slice() else {
                return Err(Failure::Invalid(
                    "you cannot start and attach multiple containers at once".into(),
                ));
            };
            let path = format!("/containers/{}/json", Query::segment(name));
            let container: ContainerInspect = client.get(&path).await?;
            let is = |value: &Value, key: &str| value.get(key).and_then(Value::as_bool).unwrap_or_default();
            let session = Session {
                removes: is(&container.host_config, "AutoRemove"),
                terminal: is(&container.config, "Tty"),
                types: self.interactive,
                on_signal: OnSignal::Stops,
                detach: self.detach.keys(),
            };
            session.check()?;
            return attached::start(client, &container.id, session).await;
        }
        each(&full_names(client, &self.containers).await?, async |name| {
            let path = format!("/containers/{}/start", Query::segment(name));
            Box::pin(change(client, name, Change::Start, &path)).await
        })
        .await
    }
}
