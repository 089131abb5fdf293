//! `skep job ls`.

use clap::Args;
use skep_client::{Client, Failure};
use skep_rest::Job;
use skep_terminal::output::{Listing, ListingFlags, Row, ago, from_now, natural};

/// List jobs with their last result and next run.
#[derive(Debug, Args)]
pub(crate) struct Ls {
    #[command(flatten)]
    listing: ListingFlags,
}

impl Ls {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let mut jobs: Vec<Job> = client.get("/jobs").await?;
        jobs.sort_by(|one, other| natural(&one.name, &other.name));
        let columns = &[
            ("NAME", "Name"),
            ("SCHEDULE", "Schedule"),
            ("LAST RUN", "LastRun"),
            ("RESULT", "_Result"),
            ("NEXT RUN", "NextRun"),
        ];
        Listing { columns, rows: jobs.into_iter().map(row).collect(), identity: "Name" }.print(&self.listing)
    }
}

fn row(job: Job) -> Row {
    let last = job.runs.iter().find(|run| run.run != 0).cloned().unwrap_or_default();
    let since =
        job.runs.iter().take_while(|run| run.run == 0).map(|run| format!("{} {}", run.count, run.result));
    let results: Vec<String> =
        Some(last.result.clone()).filter(|result| !result.is_empty()).into_iter().chain(since).collect();
    let shown = |moment: &str, words: fn(&str) -> String| {
        if moment.is_empty() { String::new() } else { words(moment) }
    };
    vec![
        ("ID", job.id),
        ("Name", job.name),
        ("Schedule", job.schedule),
        ("LastRun", shown(&last.started_at, ago)),
        ("LastRunAt", last.started_at),
        ("_Result", results.join(", then ")),
        ("Result", last.result),
        ("NextRun", if job.suspended { "suspended".into() } else { shown(&job.next_run, from_now) }),
        ("NextRunAt", job.next_run),
    ]
}
