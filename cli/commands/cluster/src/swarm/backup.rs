//! `skep swarm backup`.

use std::fs::OpenOptions;
use std::io::Write;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};

use clap::Args;
use http_body_util::BodyExt;
use skep_client::{Client, Failure, Query};
use skep_terminal::output;
use skep_terminal::saved::write_archive;

use super::service_images::{ImageLocation, ServiceImages};

/// Save the swarm's complete state to a file. The file contains secrets: keep it safe.
#[derive(Debug, Args)]
pub struct Backup {
    /// Also save the images that services use and no registry has, if there are any, to this archive for "skep load".
    #[arg(long, value_name = "FILE")]
    images: Option<PathBuf>,
    /// File to create; only its owner can read it.
    file: PathBuf,
}

impl Backup {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        save_state(client, &self.file).await?;
        match self.save_images(client).await {
            // Nobody asked for the images, and the backup itself is complete.
            Err(failure) if self.images.is_none() => {
                output::warning(&format!("WARNING: cannot check the images of services: {failure}"));
                Ok(())
            }
            saved => saved,
        }
    }

    /// Saves the images that no registry has, or names them.
    async fn save_images(&self, client: &Client) -> Result<(), Failure> {
        let images = ServiceImages::find(client).await?;
        images.warn(
            ImageLocation::OtherNodes,
            "these images are in no registry and not in the backup; run \"skep save\" on a node that has them",
        );
        let Some(path) = &self.images else {
            images.warn(
                ImageLocation::ThisNode,
                "these images are in no registry and not in the backup; add --images FILE to save them",
            );
            return Ok(());
        };
        let names = images.named(ImageLocation::ThisNode);
        if names.is_empty() {
            return Ok(());
        }
        let query = names.iter().fold(Query::new("/images/get"), |query, name| query.with("names", name));
        write_archive(client.stream(query.as_str()).await?, Some(path)).await?;
        output::line(format!("Saved these images to {}:\n  {}", path.display(), names.join("\n  ")))
    }
}

pub(super) async fn save_state(client: &Client, path: &Path) -> Result<(), Failure> {
    let failed = |error| Failure::file(path, error);
    if path.exists() {
        let text = format!("{} exists already: name another file, or remove it", path.display());
        return Err(Failure::Invalid(text));
    }
    let body = client.stream("/swarm/backup").await?.collect().await;
    let bytes = body.map_err(|error| Failure::operation("reading the backup", error))?.to_bytes();
    let mut file = OpenOptions::new().write(true).create_new(true).mode(0o600).open(path).map_err(failed)?;
    file.write_all(&bytes).and_then(|()| file.sync_all()).map_err(failed)?;
    output::line(format!("Saved the swarm ({} bytes) to {}", bytes.len(), path.display()))
}
