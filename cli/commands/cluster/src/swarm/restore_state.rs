//! What both ways to restore a swarm have in common.

use std::path::Path;

use http_body_util::BodyExt;
use skep_client::{Client, Failure, Query, body_from};
use skep_rest::BackupTarget;
use skep_terminal::output;

/// Makes the daemon's node the only manager of the swarm in this file. Returns the node's id.
pub(super) async fn restore_state(client: &Client, path: &Path, advertise: &str) -> Result<String, Failure> {
    let file = tokio::fs::File::open(path).await.map_err(|error| Failure::file(path, error))?;
    let query = Query::new("/swarm/restore").with("advertiseAddr", advertise);
    let answer = client.upload(query.as_str(), body_from(file)).await?.collect().await;
    let bytes = answer.map_err(|error| Failure::operation("restoring the swarm", error))?.to_bytes();
    let node: String = serde_json::from_slice(&bytes).unwrap_or_default();
    output::line(format!("Swarm restored: current node ({node}) is now its only manager."))?;
    warn_of_credentials(client).await;
    Ok(node)
}

/// A token that was removed after the backup, perhaps because it had leaked, is back.
async fn warn_of_credentials(client: &Client) {
    for kind in ["user", "token"] {
        let listed = client.get::<Vec<serde_json::Value>>(&format!("/{kind}s")).await;
        let has_none = listed.is_ok_and(|all| all.is_empty());
        if !has_none {
            output::warning(&format!(
                "WARNING: {kind}s that were removed after the backup are valid again. Check \"skep {kind} ls\""
            ));
        }
    }
}

/// Tells of the targets that a restore has paused.
pub(super) async fn tell_of_paused_targets(client: &Client) -> Result<(), Failure> {
    for BackupTarget { name, .. } in client.get::<Vec<BackupTarget>>("/backups/targets").await? {
        output::line(format!(
            "Backups to {name} are paused. Unless this is a test beside the real swarm, run: skep backup target resume {name}"
        ))?;
    }
    Ok(())
}
