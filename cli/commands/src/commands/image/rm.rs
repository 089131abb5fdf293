//! `skep rmi` and `skep image rm`.

use clap::Args;
use skep_client::{Client, Failure, Query};
use skep_rest::DeletedImage;

use crate::commands::each;
use crate::output;

/// Remove one or more images.
#[derive(Debug, Args)]
pub(crate) struct Rm {
    /// Force removal of the image.
    #[arg(short, long)]
    force: bool,
    /// Accepted for compatibility and ignored: images have no parents.
    #[arg(long)]
    no_prune: bool,
    /// Names or ids.
    #[arg(required = true)]
    images: Vec<String>,
}

impl Rm {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        each(&self.images, async |name| {
            let path = Query::new(format!("/images/{}", Query::segment(name)))
                .with_flag("force", self.force)
                .with_flag("noprune", self.no_prune);
            let deleted: Option<Vec<DeletedImage>> = client.delete(path.as_str()).await?;
            print_deleted(deleted.unwrap_or_default(), "Untagged", "Deleted")
        })
        .await
    }
}

/// Prints the removed names and images, each after the given word.
pub(crate) fn print_deleted(lines: Vec<DeletedImage>, untagged: &str, deleted: &str) -> Result<(), Failure> {
    for line in lines {
        line.untagged.map_or(Ok(()), |name| output::line(format!("{untagged}: {name}")))?;
        line.deleted.map_or(Ok(()), |id| output::line(format!("{deleted}: {id}")))?;
    }
    Ok(())
}
