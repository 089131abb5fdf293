//! `skep stack services`.

use clap::Args;
use skep_client::{Client, Failure, Filters, Query};
use skep_rest::StackInspect;
use skep_terminal::output::ListingFlags;

use crate::service;

/// List the services of a stack.
#[derive(Debug, Args)]
pub struct Services {
    /// Filter output based on conditions provided.
    #[arg(short, long, value_name = "KEY=VALUE")]
    filter: Vec<String>,
    #[command(flatten)]
    listing: ListingFlags,
    /// Name of the stack.
    stack: String,
}

impl Services {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let _: StackInspect = client.get(&format!("/stacks/{}", Query::segment(&self.stack))).await?;
        let filters = Filters::parse(&self.filter)?.with_stack(&self.stack);
        service::list(client, &filters, &self.listing).await
    }
}
