//! `skep stack diff`.

use clap::Args;
use skep_client::{Client, Failure, Query};
use skep_rest::StackDiff;
use skep_terminal::output::PlanFlags;
use skep_terminal::stack_services::stack_path;

/// Show the differences between two revisions of a stack.
#[derive(Debug, Args)]
pub struct Diff {
    #[command(flatten)]
    plan: PlanFlags,
    /// Name of the stack.
    stack: String,
    /// The older revision [default: the one before the current].
    from: Option<u64>,
    /// The newer revision [default: what runs now].
    to: Option<u64>,
}

impl Diff {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let [from, to] = [self.from, self.to].map(|revision| revision.map(|revision| revision.to_string()));
        let query = Query::new(format!("{}/diff", stack_path(&self.stack)));
        let mut diff: StackDiff = client
            .get(query.with_some("from", from.as_deref()).with_some("to", to.as_deref()).as_str())
            .await?;
        self.plan.hide(&mut diff.steps);
        let to = diff.to.map_or_else(|| "what runs now".to_owned(), |to| format!("revision {to}"));
        let what = if diff.steps.is_empty() { "No service differs" } else { "These are the changes" };
        self.plan.print(&diff, &diff.steps, &format!("{what} from revision {} to {to}.", diff.from))
    }
}
