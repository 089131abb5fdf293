//! `skep image prune`.

use clap::Args;
use skep_client::{Client, Failure, Filters, Nothing, Query};
use skep_model::units::decimal_size;
use skep_rest::ImagesPruned;
use skep_terminal::confirm::confirmed;
use skep_terminal::output;
use skep_terminal::output::print_deleted;

/// Remove unused images.
#[derive(Debug, Args)]
pub struct Prune {
    /// Remove all unused images, not just dangling ones.
    #[arg(short, long)]
    all: bool,
    /// Remove only matching images: until=TIME, label=KEY[=VALUE], label!=KEY[=VALUE].
    #[arg(long, value_name = "FILTER")]
    filter: Vec<String>,
    /// Do not prompt for confirmation.
    #[arg(short, long)]
    force: bool,
}

impl Prune {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let filters = Filters::parse(&self.filter)?.with("dangling", if self.all { "false" } else { "true" });
        let text = if self.all {
            "This will remove all images without at least one container associated to them."
        } else {
            "This will remove all dangling images."
        };
        if !self.force && !confirmed(text)? {
            return Err(Failure::Invalid("image prune has been cancelled".into()));
        }
        let query = Query::new("/images/prune").with_some("filters", filters.json().as_deref());
        let pruned: ImagesPruned = client.post(query.as_str(), &Nothing::Null).await?;
        let deleted = pruned.images_deleted.unwrap_or_default();
        if !deleted.is_empty() {
            output::line("Deleted Images:")?;
            print_deleted(deleted, "untagged", "deleted")?;
            output::line("")?;
        }
        output::line(format!("Total reclaimed space: {}", decimal_size(pruned.space_reclaimed)))
    }
}
