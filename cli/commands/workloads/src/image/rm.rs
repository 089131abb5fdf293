//! `skep rmi` and `skep image rm`.

use clap::Args;
use skep_client::{Client, Failure, Query};
use skep_rest::DeletedImage;
use skep_terminal::each;
use skep_terminal::output;

/// Remove one or more images.
#[derive(Debug, Args)]
pub struct Rm {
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
            output::print_deleted(deleted.unwrap_or_default(), "Untagged", "Deleted")
        })
        .await
    }
}
