//! Whether a swarm is whole, and waiting until it is.

use std::time::{Duration, Instant};

use skep_rest::Node;

const POLL_PERIOD: Duration = Duration::from_millis(200);

/// What keeps a node from counting as healthy, for users.
pub(crate) fn trouble(node: &Node) -> Option<String> {
    let name = &node.description.hostname;
    let is_reachable =
        node.manager_status.as_ref().is_some_and(|manager| manager.reachability == "reachable");
    if node.status.state != "ready" {
        Some(format!("{name} is {}", node.status.state))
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
    loop {
        let left = end.saturating_duration_since(Instant::now()).max(Duration::from_secs(10));
        match tokio::time::timeout(left, probe()).await.unwrap_or_else(|_| Err("there is no answer".into())) {
            Ok(()) if good_since.get_or_insert_with(Instant::now).elapsed() >= steady => return Ok(()),
            Ok(()) => {}
            Err(error) if Instant::now() >= end => return Err(error),
            Err(_) => good_since = None,
        }
        tokio::time::sleep(POLL_PERIOD).await;
    }
}
