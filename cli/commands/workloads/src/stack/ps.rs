//! `skep stack ps`.

use clap::Args;
use skep_client::{Client, Failure, Query};
use skep_rest::StackInspect;
use skep_terminal::tasks::TaskFlags;

/// List the tasks of a stack.
#[derive(Debug, Args)]
pub struct Ps {
    #[command(flatten)]
    flags: TaskFlags,
    /// Name of the stack.
    stack: String,
}

impl Ps {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let _: StackInspect = client.get(&format!("/stacks/{}", Query::segment(&self.stack))).await?;
        let filters = self.flags.filters()?.with_stack(&self.stack);
        self.flags.print(client, &filters).await
    }
}
