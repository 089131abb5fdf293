//! `skep system restart`.

use std::time::{Duration, Instant};

use clap::Args;
use http_body_util::BodyExt;
use serde_json::Value;
use skep_client::{Client, Failure};
use skep_model::deadlines;
use skep_terminal::output;

use super::locked::warn_if_locked;

const POLL_PERIOD: Duration = Duration::from_millis(20);
/// What to do with a daemon of the first release.
const OLDER: &str = "The running daemon is older than this command. Restart it yourself: end it with \"kill $(cat /run/skep/skep.pid)\", \
                     then run \"skep daemon\". Containers keep running";

/// Restart the daemon with the installed program; containers keep running.
#[derive(Debug, Args)]
pub struct Restart {}

impl Restart {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let client = &client.for_any_version();
        // It ends with the daemon that answers now.
        let mut events = client.stream("/events").await?;
        let answer: Value = match client.post("/system/restart", &Value::Null).await {
            Err(Failure::Daemon { status: 404, .. }) => return Err(Failure::Invalid(OLDER.to_owned())),
            answer => answer?,
        };
        while events.frame().await.is_some_and(|frame| frame.is_ok()) {}
        let deadline = Instant::now() + deadlines::DAEMON_STARTED;
        while let Err(error) = client.ping().await {
            if Instant::now() >= deadline {
                return Err(error);
            }
            tokio::time::sleep(POLL_PERIOD).await;
        }
        warn_if_locked(client, "it does not take part in the swarm").await;
        let version = answer.get("Version").and_then(Value::as_str).unwrap_or_default();
        output::line(format!("The daemon runs version {version}."))
    }
}
