//! `skep volume prune`.

use clap::Args;
use skep_client::{Client, Failure, Filters, Nothing, Query};
use skep_model::units::decimal_size;
use skep_rest::VolumesPruned;
use skep_terminal::confirm::confirmed;
use skep_terminal::output;

/// Remove unused anonymous volumes.
#[derive(Debug, Args)]
pub struct Prune {
    /// Remove all unused volumes, not just anonymous ones.
    #[arg(short, long)]
    all: bool,
    /// Remove only matching volumes: label=KEY[=VALUE], label!=KEY[=VALUE].
    #[arg(long, value_name = "FILTER")]
    filter: Vec<String>,
    /// Do not prompt for confirmation.
    #[arg(short, long)]
    force: bool,
}

impl Prune {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let filters = Filters::parse(&self.filter)?;
        let filters = if self.all { filters.with("all", "true") } else { filters };
        let which = if self.all { "all" } else { "anonymous" };
        let text = format!("This will remove {which} local volumes not used by at least one container.");
        if !self.force && !confirmed(&text)? {
            return Err(Failure::Invalid("volume prune has been cancelled".into()));
        }
        let query = Query::new("/volumes/prune").with_some("filters", filters.json().as_deref());
        let pruned: VolumesPruned = client.post(query.as_str(), &Nothing::Null).await?;
        let names = pruned.volumes_deleted.unwrap_or_default();
        if !names.is_empty() {
            output::line("Deleted Volumes:")?;
            names.iter().try_for_each(output::line)?;
            output::line("")?;
        }
        output::line(format!("Total reclaimed space: {}", decimal_size(pruned.space_reclaimed)))
    }
}
