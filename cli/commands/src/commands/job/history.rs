//! `skep job history`.

use clap::Args;
use skep_client::{Client, Failure};
use skep_rest::{Job, Run};
use skep_terminal::output::{Listing, ListingFlags, Row, ago, between};

use super::path::path;

/// List the runs of a job, including skipped and missed ones; newest first.
#[derive(Debug, Args)]
pub(crate) struct History {
    #[command(flatten)]
    listing: ListingFlags,
    /// Name or id.
    job: String,
}

impl History {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let job: Job = client.get(&path(&self.job)).await?;
        let columns = &[
            ("RUN", "Run"),
            ("SCHEDULED FOR", "DueAt"),
            ("STARTED", "Started"),
            ("TOOK", "Duration"),
            ("RESULT", "_Result"),
            ("MESSAGE", "Message"),
        ];
        Listing { columns, rows: job.runs.into_iter().map(row).collect(), identity: "Run" }
            .print(&self.listing)
    }
}

fn row(run: Run) -> Row {
    vec![
        ("Run", if run.run == 0 { String::new() } else { run.run.to_string() }),
        ("DueAt", run.due_at.replace(".000000000", "")),
        ("Started", if run.started_at.is_empty() { String::new() } else { ago(&run.started_at) }),
        ("Duration", between(&run.started_at, &run.ended_at)),
        ("StartedAt", run.started_at),
        (
            "_Result",
            if run.count > 1 { format!("{} {} times", run.result, run.count) } else { run.result.clone() },
        ),
        ("Result", run.result),
        ("Message", run.message),
    ]
}
