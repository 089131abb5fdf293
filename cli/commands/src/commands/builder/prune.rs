//! `skep builder prune`.

use clap::Args;
use skep_client::{Client, Failure, Nothing};
use skep_model::units::decimal_size;
use skep_rest::BuildPruned;
use skep_terminal::confirm::confirmed;
use skep_terminal::output;

/// Remove the build cache: layers that no image has, and the directories of cache mounts.
#[derive(Debug, Args)]
pub(crate) struct Prune {
    /// Accepted for compatibility with Docker: the whole cache is removed in any case.
    #[arg(short, long)]
    all: bool,
    /// Do not prompt for confirmation.
    #[arg(short, long)]
    force: bool,
}

impl Prune {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        if !self.force && !confirmed("This will remove all build cache.")? {
            return Err(Failure::Invalid("builder prune has been cancelled".into()));
        }
        let call = if self.all { "/build/prune?all=1" } else { "/build/prune" };
        let pruned: BuildPruned = client.post(call, &Nothing::Null).await?;
        let deleted = pruned.caches_deleted.unwrap_or_default();
        if !deleted.is_empty() {
            output::line("Deleted build cache objects:")?;
            deleted.iter().try_for_each(output::line)?;
            output::line("")?;
        }
        output::line(format!("Total reclaimed space: {}", decimal_size(pruned.space_reclaimed)))
    }
}
