//! `skep network prune`.

use clap::Args;
use skep_client::{Client, Failure, Filters, Nothing, Query};
use skep_rest::NetworksPruned;
use skep_terminal::confirm::confirmed;
use skep_terminal::output;

/// Remove all unused networks that do not belong to stacks.
#[derive(Debug, Args)]
pub(crate) struct Prune {
    /// Remove only matching networks: label=KEY[=VALUE], label!=KEY[=VALUE].
    #[arg(long, value_name = "FILTER")]
    filter: Vec<String>,
    /// Do not prompt for confirmation.
    #[arg(short, long)]
    force: bool,
}

impl Prune {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let filters = Filters::parse(&self.filter)?;
        if !self.force
            && !confirmed("This will remove all custom networks not used by at least one service.")?
        {
            return Err(Failure::Invalid("network prune has been cancelled".into()));
        }
        let query = Query::new("/networks/prune").with_some("filters", filters.json().as_deref());
        let pruned: NetworksPruned = client.post(query.as_str(), &Nothing::Null).await?;
        let names = pruned.networks_deleted.unwrap_or_default();
        if names.is_empty() {
            return Ok(());
        }
        output::line("Deleted Networks:")?;
        names.iter().try_for_each(output::line)
    }
}
