//! `skep container prune`.

use clap::Args;
use skep_client::{Client, Failure, Filters, Nothing, Query};
use skep_model::units::decimal_size;
use skep_rest::ContainersPruned;
use skep_terminal::confirm::confirmed;
use skep_terminal::output;

/// Remove all stopped containers that do not belong to services.
#[derive(Debug, Args)]
pub struct Prune {
    /// Remove only matching containers: label=KEY[=VALUE], until=TIMESTAMP.
    #[arg(long, value_name = "FILTER")]
    filter: Vec<String>,
    /// Do not prompt for confirmation.
    #[arg(short, long)]
    force: bool,
}

impl Prune {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let filters = Filters::parse(&self.filter)?;
        if !self.force && !confirmed("This will remove all stopped containers.")? {
            return Err(Failure::Invalid("container prune has been cancelled".into()));
        }
        let query = Query::new("/containers/prune").with_some("filters", filters.json().as_deref());
        let pruned: ContainersPruned = client.post(query.as_str(), &Nothing::Null).await?;
        let ids = pruned.containers_deleted.unwrap_or_default();
        if !ids.is_empty() {
            output::line("Deleted Containers:")?;
            ids.iter().try_for_each(output::line)?;
            output::line("")?;
        }
        output::line(format!("Total reclaimed space: {}", decimal_size(pruned.space_reclaimed)))
    }
}
