//! `skep stack ls`.

use clap::Args;
use skep_client::{Client, Failure};
use skep_rest::StackSummary;
use skep_terminal::output::{Listing, ListingFlags, natural};

/// List stacks.
#[derive(Debug, Args)]
pub struct Ls {
    #[command(flatten)]
    listing: ListingFlags,
}

impl Ls {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let mut stacks = client.get::<Option<Vec<StackSummary>>>("/stacks").await?.unwrap_or_default();
        stacks.sort_by(|one, other| natural(&one.name, &other.name));
        // Scripts for Docker's table get it as long as there is nothing to say.
        let is_plain = stacks.iter().all(|stack| stack.reason.is_empty() && stack.status != "stopped");
        let rows = stacks.into_iter().map(|stack| {
            vec![
                ("Name", stack.name),
                ("Services", stack.services.to_string()),
                ("Orchestrator", "Swarm".to_owned()),
                ("Revision", stack.revision.to_string()),
                (
                    "_Status",
                    if stack.reason.is_empty() {
                        stack.status.clone()
                    } else {
                        format!("{}: {}", stack.status, stack.reason)
                    },
                ),
                ("Status", stack.status),
            ]
        });
        let columns: &[_] = &[("NAME", "Name"), ("SERVICES", "Services"), ("STATUS", "_Status")];
        let columns = if is_plain { &columns[..2] } else { columns };
        Listing { columns, rows: rows.collect(), identity: "Name" }.print(&self.listing)
    }
}
