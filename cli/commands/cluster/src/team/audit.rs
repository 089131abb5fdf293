//! `skep audit`.

use std::time::Duration;

use clap::Args;
use skep_client::{Client, Failure, Query};
use skep_rest::AuditEntry;
use skep_terminal::moment_flag::moment;
use skep_terminal::output;
use skep_terminal::output::{Listing, ListingFlags, Row, ellipsis};

/// Characters of the details that the table shows.
const DETAIL_WIDTH: usize = 70;
const POLL_PERIOD: Duration = Duration::from_secs(1);

/// Show the audit log: who did what, when, and from where.
#[derive(Args, Debug)]
pub struct Audit {
    /// Only entries of this user or token; the name may end with *.
    #[arg(long, value_name = "NAME")]
    user: Option<String>,
    /// Only entries about this stack.
    #[arg(long, value_name = "NAME")]
    stack: Option<String>,
    /// Only entries with this result.
    #[arg(long, value_parser = ["changed", "allowed", "denied", "failed"])]
    result: Option<String>,
    /// Only entries since a timestamp (2026-01-02T13:23:37) or relative (42m for 42 minutes).
    #[arg(long, value_parser = moment)]
    since: Option<String>,
    /// Only entries before a timestamp or relative time.
    #[arg(long, value_parser = moment)]
    until: Option<String>,
    /// Number of entries to show from the end [default: all].
    #[arg(short = 'n', long)]
    tail: Option<u64>,
    /// Keep printing new entries, as JSON.
    #[arg(short, long, conflicts_with_all = ["until", "format", "quiet"])]
    follow: bool,
    /// Do not truncate output.
    #[arg(long)]
    no_trunc: bool,
    #[command(flatten)]
    listing: ListingFlags,
}

impl Audit {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let query = || {
            Query::new("/audit")
                .with_some("user", self.user.as_deref())
                .with_some("stack", self.stack.as_deref())
                .with_some("result", self.result.as_deref())
                .with_some("since", self.since.as_deref())
                .with_some("until", self.until.as_deref())
        };
        // To follow, the last entry is needed even if it is not shown.
        let tail = self.tail.map(|tail| tail.max(self.follow.into()).to_string());
        let mut entries: Vec<AuditEntry> =
            client.get(query().with_some("tail", tail.as_deref()).as_str()).await?;
        if !self.follow && self.listing.format.as_deref() != Some("json") {
            let columns = &[
                ("TIME (UTC)", "_Time"),
                ("USER", "User"),
                ("FROM", "Source"),
                ("ACTION", "Action"),
                ("TARGET", "Target"),
                ("RESULT", "Result"),
                ("DETAIL", "_Detail"),
            ];
            let rows = entries.into_iter().map(|entry| self.row(entry)).collect();
            return Listing { columns, rows, identity: "Index" }
                .print(&self.listing.with_whole(self.no_trunc));
        }
        let mut after = if self.tail == Some(0) { entries.pop().map_or(0, |entry| entry.index) } else { 0 };
        loop {
            for entry in entries {
                after = entry.index;
                output::line(serde_json::to_string(&entry).unwrap_or_default())?;
            }
            if !self.follow {
                return Ok(());
            }
            tokio::time::sleep(POLL_PERIOD).await;
            entries = client.get(query().with("after", after.to_string()).as_str()).await?;
        }
    }

    fn row(&self, entry: AuditEntry) -> Row {
        let AuditEntry { index, time, user, source, manager, action, target, stack, result, detail } = entry;
        vec![
            ("Index", index.to_string()),
            ("_Time", time.get(..19).unwrap_or_default().replace('T', " ")),
            ("Time", time),
            ("User", user),
            ("Source", source),
            ("Manager", manager),
            ("Action", action),
            ("Target", target),
            ("Stack", stack),
            ("Result", result),
            ("_Detail", if self.no_trunc { detail.clone() } else { ellipsis(&detail, DETAIL_WIDTH) }),
            ("Detail", detail),
        ]
    }
}
