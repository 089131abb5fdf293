//! `skep system drain`.

use clap::Args;
use serde_json::Value;
use skep_client::{Client, Failure};
use skep_terminal::output;

use super::locked::warn_if_locked;

/// Move this node's tasks to other nodes and stop its containers, before the host shuts down.
///
/// Tasks with a local volume stop and wait for this node. Unlike "node update --availability drain", this lasts only until
/// the daemon starts again; containers with a restart policy then start, too.
#[derive(Debug, Args)]
pub struct Drain {}

impl Drain {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        // A host may shut down after a new program was installed, and before its daemon was restarted.
        let client = &client.for_any_version();
        let answer: Value = client.post("/system/drain", &Value::Null).await?;
        warn_if_locked(client, "its tasks move only when the swarm notices that it is down").await;
        let count = answer.get("ContainersStopped").and_then(Value::as_u64).unwrap_or_default();
        output::line(format!("Containers stopped: {count}"))
    }
}
