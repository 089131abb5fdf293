//! `skep swarm restore`.

use std::path::{Path, PathBuf};

use clap::Args;
use http_body_util::BodyExt;
use skep_rest::BackupTarget;

use super::recovery::Recovery;
use super::service_images::{ServiceImages, Whereabouts};
use crate::client::{Client, Query, body_from};
use crate::commands::backup::access::TargetAccess;
use crate::commands::moment_flag::moment;
use crate::failure::Failure;
use crate::output;

/// Restore a swarm from a backup, with this node as its only manager.
#[derive(Debug, Args)]
pub(crate) struct Restore {
    /// Address at which other nodes reach this node: IP[:PORT] or INTERFACE[:PORT].
    #[arg(long, value_name = "ADDRESS", default_value = "")]
    advertise_addr: String,
    /// Restore from this backup target (URL or path) instead of a file, with the images and volumes that it holds.
    #[arg(long, value_name = "TARGET", conflicts_with = "file")]
    from: Option<String>,
    #[command(flatten)]
    access: TargetAccess,
    /// With --from: take the swarm's last state up to this time (2026-03-29T03:00), of this age (2h), or with this id. Volumes
    /// still come from their newest backups.
    #[arg(long, value_name = "TIME", value_parser = moment, requires = "from", conflicts_with = "file")]
    at: Option<String>,
    /// With --from: keep the old nodes, because some still run. Their volumes are then not restored.
    #[arg(long, requires = "from")]
    keep_nodes: bool,
    /// File written by "skep swarm backup".
    #[arg(required_unless_present = "from", conflicts_with_all = ["key_file", "region"])]
    file: Option<PathBuf>,
}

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
        // An older daemon has no such call.
        if client.get::<Vec<serde_json::Value>>(&format!("/{kind}s")).await.is_ok_and(|all| !all.is_empty()) {
            output::warning(&format!(
                "WARNING: {kind}s that were removed after the backup are valid again. Check \"skep {kind} ls\""
            ));
        }
    }
}

/// Tells of the targets that a restore has paused.
pub(super) async fn tell_of_paused_targets(client: &Client) -> Result<(), Failure> {
    // An older daemon has no such call.
    for BackupTarget { name, .. } in
        client.get::<Vec<BackupTarget>>("/backups/targets").await.unwrap_or_default()
    {
        output::line(format!(
            "Backups to {name} are paused. Unless this is a test beside the real swarm, run: skep backup target resume {name}"
        ))?;
    }
    Ok(())
}

impl Restore {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        if let Some(url) = &self.from {
            let (address, key) = (self.access.address(url)?, self.access.key(true).await?);
            let at = self.at.unwrap_or_default();
            return Recovery {
                address,
                key,
                at,
                advertise: self.advertise_addr,
                keep_nodes: self.keep_nodes,
            }
            .run(client)
            .await;
        }
        restore_state(client, &self.file.unwrap_or_default(), &self.advertise_addr).await?;
        output::line(
            "If this host has the address of a former manager, the other nodes reconnect by themselves.",
        )?;
        output::line("Otherwise run \"skep swarm leave --force\" on each of them and join them again.")?;
        tell_of_paused_targets(client).await?;
        match ServiceImages::find(client).await {
            Ok(images) => images.warn(
                Whereabouts::Unknown,
                "these images were found neither here nor in a registry; their services cannot start until you \
                 load them with \"skep load\", or a node that has them reconnects",
            ),
            Err(failure) => output::warning(&format!("WARNING: cannot check the images of services: {failure}")),
        }
        Ok(())
    }
}
