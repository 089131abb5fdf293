//! Whether a swarm is whole, and waiting until it is.

use std::time::{Duration, Instant};

use serde::de::DeserializeOwned;
use skep_client::{Client, Failure, RemoteFailure};
use skep_model::NodeMessage;
use skep_rest::Node;
use skep_terminal::output;

const POLL_PERIOD: Duration = Duration::from_millis(200);
/// How long to try a call that meets an election or another change.
const PATIENCE: Duration = Duration::from_secs(20);

/// A wait that has lasted for this long says what it is for.
const SILENT_WAIT: Duration = Duration::from_secs(15);

/// What keeps a node from counting as healthy, for users.
pub(crate) fn trouble(node: &Node) -> Option<String> {
    let name = &node.description.hostname;
    let is_reachable =
        node.manager_status.as_ref().is_some_and(|manager| manager.reachability == "reachable");
    if node.status.state != "ready" {
        Some(format!("{name} is {}", node.status.state))
    } else if node.status.message == NodeMessage::ShuttingDown.to_string() {
        // It stays ready while it hands its tasks over.
        Some(format!("{name} is shutting down"))
    } else {
        (node.spec.role == "manager" && !is_reachable).then(|| format!("the manager {name} is not reachable"))
    }
}

/// Repeats a probe until it has succeeded for as long as `steady`.
///
/// # Errors
/// Its last error, if it fails after `limit`.
pub(crate) async fn within(
    limit: Duration,
    steady: Duration,
    mut probe: impl AsyncFnMut() -> Result<(), String>,
) -> Result<(), String> {
    let (end, mut good_since) = (Instant::now() + limit, None);
    let (mut told, mut told_at) = (String::new(), Instant::now());
    loop {
        let left = end.saturating_duration_since(Instant::now()).max(Duration::from_secs(10));
        match tokio::time::timeout(left, probe()).await.unwrap_or_else(|_| Err("there is no answer".into())) {
            Ok(()) if good_since.get_or_insert_with(Instant::now).elapsed() >= steady => return Ok(()),
            Ok(()) => {}
            Err(error) if Instant::now() >= end => return Err(error),
            Err(error) => {
                good_since = None;
                if told_at.elapsed() >= SILENT_WAIT && error != told {
                    output::warning(&format!("Still waiting: {error}"));
                    (told, told_at) = (error, Instant::now());
                }
            }
        }
        tokio::time::sleep(POLL_PERIOD).await;
    }
}

/// Repeats calls to the managers until they succeed.
///
/// # Errors
/// The last failure.
pub(crate) async fn patiently<T>(mut work: impl AsyncFnMut() -> Result<T, Failure>) -> Result<T, String> {
    let mut value = None;
    within(PATIENCE, Duration::ZERO, async || {
        work().await.map(|done| value = Some(done)).map_err(|failure| failure.to_string())
    })
    .await?;
    value.ok_or_else(String::new)
}

/// Asks a remote daemon that an interrupted command may just be restarting. A failure of ssh itself is not repeated, since
/// firewalls ban those who try too often.
pub(crate) async fn get_after_restart<T: DeserializeOwned>(
    client: &Client,
    path: &str,
) -> Result<T, Failure> {
    let (end, mut was_away) = (Instant::now() + PATIENCE, false);
    loop {
        let answer = client.get(path).await;
        match &answer {
            _ if Instant::now() >= end => return answer,
            Err(failure) if failure.remote() == Some(RemoteFailure::DaemonNotRunning) => was_away = true,
            Err(Failure::Daemon { status: 503, .. }) if was_away => {}
            _ => return answer,
        }
        tokio::time::sleep(POLL_PERIOD).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_ready_node_that_shuts_down_is_not_healthy() {
        let mut node = Node::default();
        (node.description.hostname, node.status.state) = ("a".into(), "ready".into());
        assert_eq!(trouble(&node), None);
        node.status.message = NodeMessage::ShuttingDown.to_string();
        assert_eq!(trouble(&node).as_deref(), Some("a is shutting down"));
    }
}
