//! `skep stack history`.

use std::collections::BTreeSet;

use clap::Args;
use skep_client::{Client, Failure};
use skep_rest::{HistoryEntry, PlanStep};
use skep_terminal::output::{Listing, ListingFlags, Row, ago, between, ellipsis};
use skep_terminal::stack_services::stack_path;

/// Characters of a change or an error that the table shows.
const CELL_WIDTH: usize = 60;

/// List the revisions of a stack, newest first.
#[derive(Debug, Args)]
pub struct History {
    #[command(flatten)]
    listing: ListingFlags,
    /// Do not truncate output.
    #[arg(long)]
    no_trunc: bool,
    /// Name of the stack.
    stack: String,
}

impl History {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let entries: Vec<HistoryEntry> =
            client.get(&format!("{}/history?changes=1", stack_path(&self.stack))).await?;
        let columns = &[
            ("REVISION", "Revision"),
            ("WHEN", "CreatedSince"),
            ("CAUSE", "Cause"),
            ("CHANGES", "_Changes"),
            ("RESULT", "_Result"),
            ("USER", "User"),
            ("MESSAGE", "Message"),
        ];
        let rows = entries.into_iter().map(|entry| self.row(entry)).collect();
        Listing { columns, rows, identity: "Revision" }.print(&self.listing.with_whole(self.no_trunc))
    }

    fn row(&self, entry: HistoryEntry) -> Row {
        let cut = |text: &str| if self.no_trunc { text.to_owned() } else { ellipsis(text, CELL_WIDTH) };
        let changes = match entry.steps.as_deref() {
            Some([]) => "no service".to_owned(),
            Some(steps) => steps.iter().map(|step| self.summary(step)).collect::<Vec<_>>().join("; "),
            None => "(oldest that is kept)".to_owned(),
        };
        let result = if entry.error.is_empty() {
            entry.outcome.clone()
        } else {
            format!("{}: {}", entry.outcome, entry.error)
        };
        vec![
            ("Revision", entry.revision.to_string()),
            ("CreatedSince", ago(&entry.created_at)),
            ("Duration", between(&entry.created_at, &entry.ended_at)),
            ("CreatedAt", entry.created_at),
            (
                "Cause",
                if entry.restores == 0 {
                    entry.cause
                } else {
                    format!("{} to {}", entry.cause, entry.restores)
                },
            ),
            ("_Changes", cut(&changes)),
            ("Changes", changes),
            ("_Result", cut(&result)),
            ("Result", entry.outcome),
            ("Error", entry.error),
            ("User", entry.user),
            ("Message", entry.message),
        ]
    }

    /// `web: image, environment`, `+cache` or `-old`.
    fn summary(&self, step: &PlanStep) -> String {
        let name = step.name.strip_prefix(&format!("{}_", self.stack)).unwrap_or(&step.name);
        let fields: BTreeSet<&str> = step.changes.iter().map(|change| change.field.as_str()).collect();
        match step.action.as_str() {
            "create" => format!("+{name}"),
            "remove" => format!("-{name}"),
            _ => format!("{name}: {}", Vec::from_iter(fields).join(", ")),
        }
    }
}
