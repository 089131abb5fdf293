//! `skep swarm restore`.

use std::path::PathBuf;

use clap::Args;
use http_body_util::BodyExt;

use super::service_images::{ServiceImages, Whereabouts};
use crate::client::{Client, Query, body_from};
use crate::failure::Failure;
use crate::output;

/// Restore a swarm from a backup, with this node as its only manager.
#[derive(Debug, Args)]
pub(crate) struct Restore {
    /// Address at which other nodes reach this node: IP[:PORT] or INTERFACE[:PORT].
    #[arg(long, value_name = "ADDRESS", default_value = "")]
    advertise_addr: String,
    /// File written by "skep swarm backup".
    file: PathBuf,
}

impl Restore {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let file =
            tokio::fs::File::open(&self.file).await.map_err(|error| Failure::file(&self.file, error))?;
        let query = Query::new("/swarm/restore").with("advertiseAddr", &self.advertise_addr);
        let answer = client.upload(query.as_str(), body_from(file)).await?.collect().await;
        let bytes = answer.map_err(|error| Failure::operation("restoring the swarm", error))?.to_bytes();
        let node: String = serde_json::from_slice(&bytes).unwrap_or_default();
        output::line(format!("Swarm restored: current node ({node}) is now its only manager."))?;
        output::line(
            "If this host has the address of a former manager, the other nodes reconnect by themselves.",
        )?;
        output::line("Otherwise run \"skep swarm leave --force\" on each of them and join them again.")?;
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
