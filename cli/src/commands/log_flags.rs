//! The flags for showing logs, shared by all `logs` commands.

use bytes::Bytes;
use clap::Args;
use jiff::Timestamp;
use skep_client::{Channel, Client, Failure, LogReader, Query};

use super::moment_flag::moment;
use super::service_lines::ServiceLines;
use crate::output;

/// Time before an interrupted log is opened again.
const RESUME_PAUSE: std::time::Duration = std::time::Duration::from_millis(200);

/// Flags that choose log lines and their format.
#[derive(Debug, Args)]
pub(crate) struct LogFlags {
    /// Follow log output.
    #[arg(short, long)]
    follow: bool,
    /// Number of lines to show from the end of the logs.
    #[arg(short = 'n', long, default_value = "all")]
    tail: String,
    /// Show logs since a timestamp (2026-01-02T13:23:37) or relative (42m for 42 minutes).
    #[arg(long, value_parser = moment)]
    since: Option<String>,
    /// Show logs before a timestamp or relative time.
    #[arg(long, value_parser = moment)]
    until: Option<String>,
    /// Show timestamps.
    #[arg(short, long)]
    timestamps: bool,
    /// Show extra details provided to logs.
    #[arg(long)]
    details: bool,
}

impl LogFlags {
    pub(crate) fn details(&self) -> bool {
        self.details
    }

    /// Prints the log unchanged.
    pub(crate) async fn copy(&self, client: &Client, path: &str) -> Result<(), Failure> {
        let mut log = self.open(client, path, self.details).await?;
        while let Some((channel, bytes)) = log.next().await? {
            write(channel, &bytes)?;
        }
        Ok(())
    }

    /// Prints a service's log with the task's name before each line.
    pub(crate) async fn show(
        &self,
        client: &Client,
        path: &str,
        mut lines: ServiceLines,
    ) -> Result<(), Failure> {
        let mut log = self.open(client, path, true).await?;
        while let Some((channel, bytes)) = log.next().await? {
            let text = String::from_utf8_lossy(&bytes);
            let coloured = match channel {
                Channel::Out => output::stdout_has_colours(),
                Channel::Error => output::stderr_has_colours(),
            };
            for line in text.split_inclusive('\n') {
                let line = lines.shown(client, line, self.timestamps, coloured).await?;
                write(channel, line.as_bytes())?;
            }
        }
        Ok(())
    }

    async fn open<'a>(
        &'a self,
        client: &'a Client,
        path: &'a str,
        details: bool,
    ) -> Result<Log<'a>, Failure> {
        let reader = client.log(self.query(client, path, details, None).as_str()).await?;
        Ok(Log { flags: self, client, path, details, reader, last: None })
    }

    /// With `after`, the lines that are newer than that.
    fn query(&self, client: &Client, path: &str, details: bool, after: Option<Timestamp>) -> Query {
        let next = after
            .map(|last| last.as_nanosecond() + 1)
            .map(|at| format!("{}.{:09}", at / 1_000_000_000, at % 1_000_000_000));
        Query::new(path)
            .with("stdout", "1")
            .with("stderr", "1")
            .with("tail", if after.is_some() { "all" } else { &self.tail })
            .with_flag("follow", self.follow)
            .with_flag("timestamps", self.timestamps || client.is_swarm())
            .with_flag("details", details)
            .with_some("since", next.as_deref().or(self.since.as_deref()))
            .with_some("until", self.until.as_deref())
    }
}

/// A log that goes on at another manager if its own is lost. For that, its lines come with their times.
struct Log<'a> {
    flags: &'a LogFlags,
    client: &'a Client,
    path: &'a str,
    details: bool,
    reader: LogReader,
    /// The time of the newest line so far.
    last: Option<Timestamp>,
}

impl Log<'_> {
    async fn next(&mut self) -> Result<Option<(Channel, Bytes)>, Failure> {
        let Self { flags, client, path, details, .. } = *self;
        loop {
            match self.reader.next().await {
                piece if !client.is_swarm() => return piece,
                Ok(piece) => return Ok(piece.map(|(channel, bytes)| (channel, self.without_times(&bytes)))),
                Err(_) => {
                    tokio::time::sleep(RESUME_PAUSE).await;
                    self.reader = client.log(flags.query(client, path, details, self.last).as_str()).await?;
                }
            }
        }
    }

    fn without_times(&mut self, piece: &[u8]) -> Bytes {
        let mut kept = Vec::new();
        for line in piece.split_inclusive(|byte| *byte == b'\n') {
            let word = line.split(|byte| *byte == b' ').next().unwrap_or_default();
            let time = str::from_utf8(word).ok().and_then(|text| text.parse::<Timestamp>().ok());
            self.last = self.last.max(time);
            let cut = if time.is_some() && !self.flags.timestamps { word.len() + 1 } else { 0 };
            kept.extend_from_slice(line.get(cut..).unwrap_or_default());
        }
        kept.into()
    }
}

fn write(channel: Channel, bytes: &[u8]) -> Result<(), Failure> {
    match channel {
        Channel::Out => output::raw(bytes),
        Channel::Error => output::raw_error(bytes),
    }
}
