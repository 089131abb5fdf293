//! `skep swarm restore`.

use std::path::PathBuf;

use clap::Args;
use skep_client::{Client, Failure};
use skep_terminal::moment_flag::moment;
use skep_terminal::output;

#[cfg(feature = "daemon")]
use super::recovery::Recovery;
use super::restore_state::{restore_state, tell_of_paused_targets};
use super::service_images::{ImageLocation, ServiceImages};
use crate::backup::access::TargetAccess;

/// Restore a swarm from a backup, with this node as its only manager.
#[derive(Debug, Args)]
pub struct Restore {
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

impl Restore {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        #[cfg(not(feature = "daemon"))]
        if self.from.is_some() {
            return Err(skep_terminal::needs_daemon("--from"));
        }
        #[cfg(feature = "daemon")]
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
                ImageLocation::Unknown,
                "these images were found neither here nor in a registry; their services cannot start until you \
                 load them with \"skep load\", or a node that has them reconnects",
            ),
            Err(failure) => output::warning(&format!("WARNING: cannot check the images of services: {failure}")),
        }
        Ok(())
    }
}
