//! The flags for showing logs, shared by all `logs` commands.

use std::time::{Duration, Instant};

use bytes::Bytes;
use clap::Args;
use jiff::Timestamp;
use skep_client::{Channel, Client, Failure, LogReader, Query};
use skep_model::NODE_ID_LABEL;
use skep_terminal::moment_flag::moment;
use skep_terminal::output;

use super::log_position::LogPosition;
use super::service_lines::ServiceLines;

/// Time before an interrupted log is opened again.
const RESUME_PAUSE: Duration = Duration::from_millis(200);
/// How long a followed log waits for its daemon to come back.
const RESUME_PATIENCE: Duration = Duration::from_secs(60);

/// Flags that choose log lines and their format.
#[derive(Debug, Args)]
pub struct LogFlags {
    /// Follow log output.
    #[arg(short, long)]
    follow: bool,
    /// Number of lines to show from the end of the logs.
    #[arg(short = 'n', long, default_value = "all")]
    tail: String,
    /// Show logs since a timestamp (2026-01-02T13:23:37) or relative (42m for 42 minutes, 2d for two days).
    #[arg(long, value_parser = moment)]
    since: Option<String>,
    /// Show logs before a timestamp or relative time.
    #[arg(long, value_parser = moment)]
    until: Option<String>,
    /// Show only lines that contain this text. Each node searches its own logs.
    #[arg(long, value_name = "TEXT", allow_hyphen_values = true)]
    grep: Option<String>,
    /// Ignore the case of letters in --grep.
    #[arg(short, long, requires = "grep")]
    ignore_case: bool,
    /// Show timestamps.
    #[arg(short, long)]
    timestamps: bool,
    /// Show extra details provided to logs.
    #[arg(long)]
    details: bool,
}

impl LogFlags {
    pub fn details(&self) -> bool {
        self.details
    }

    /// Prints what is kept of a service or task that is gone. `missing` is the error if there is nothing.
    pub(crate) async fn show_removed(
        &self,
        client: &Client,
        name: &str,
        mut lines: Option<ServiceLines>,
        missing: Failure,
    ) -> Result<(), Failure> {
        let [service, task] =
            ["services", "tasks"].map(|kind| format!("/{kind}/{}/logs", Query::segment(name)));
        for path in [service, task] {
            match self.open(client, &path, self.details || lines.is_some()).await {
                Ok(log) => return self.print(log, lines.take()).await,
                Err(Failure::Daemon { status: 404 | 503, .. }) => {}
                Err(failure) => return Err(failure),
            }
        }
        Err(missing)
    }

    /// Prints the log unchanged.
    pub async fn copy(&self, client: &Client, path: &str) -> Result<(), Failure> {
        self.print(self.open(client, path, self.details).await?, None).await
    }

    /// Prints a service's log with the task's name before each line.
    pub async fn show(&self, client: &Client, path: &str, lines: ServiceLines) -> Result<(), Failure> {
        self.print(self.open(client, path, true).await?, Some(lines)).await
    }

    async fn print(&self, mut log: Log<'_>, mut lines: Option<ServiceLines>) -> Result<(), Failure> {
        while let Some((channel, bytes)) = log.next().await? {
            let Some(lines) = &mut lines else {
                write(channel, &bytes)?;
                continue;
            };
            let text = String::from_utf8_lossy(&bytes);
            let coloured = match channel {
                Channel::Out => output::stdout_has_colours(),
                Channel::Error => output::stderr_has_colours(),
            };
            for line in text.split_inclusive('\n') {
                let line = lines.shown(line, self.timestamps, coloured);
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
        let is_of_tasks = !path.starts_with("/containers/");
        let resumes = client.is_swarm() || (self.follow && is_of_tasks);
        let has_details = details || (resumes && is_of_tasks);
        let request = Request { flags: self, client, path, is_of_tasks, resumes, has_details };
        let position = LogPosition::new(Timestamp::now(), self.tail.parse::<u64>().is_ok());
        Ok(Log { reader: request.send(None).await?, request, details, position })
    }
}

struct Request<'a> {
    flags: &'a LogFlags,
    client: &'a Client,
    path: &'a str,
    is_of_tasks: bool,
    /// Whether the log goes on after an interruption. For that, its lines come with their times.
    resumes: bool,
    has_details: bool,
}

impl Request<'_> {
    /// With `since`, for all lines from then on.
    async fn send(&self, since: Option<&str>) -> Result<LogReader, Failure> {
        let flags = self.flags;
        let query = Query::new(self.path)
            .with("stdout", "1")
            .with("stderr", "1")
            .with("tail", if since.is_some() { "all" } else { &flags.tail })
            .with_flag("follow", flags.follow)
            .with_flag("timestamps", flags.timestamps || self.resumes)
            .with_flag("details", self.has_details)
            .with_flag("kept", self.is_of_tasks)
            .with_some("since", since.or(flags.since.as_deref()))
            .with_some("until", flags.until.as_deref())
            .with_some("grep", flags.grep.as_deref())
            .with_flag("ignorecase", flags.ignore_case);
        self.client.log(query.as_str()).await
    }
}

/// A log that may go on after its daemon has restarted, or at another manager.
struct Log<'a> {
    request: Request<'a>,
    reader: LogReader,
    /// Whether the caller wants the details.
    details: bool,
    position: LogPosition,
}

impl Log<'_> {
    async fn next(&mut self) -> Result<Option<(Channel, Bytes)>, Failure> {
        loop {
            match self.reader.next().await {
                Ok(Some((channel, bytes))) if self.request.resumes => {
                    let lines = bytes.split_inclusive(|byte| *byte == b'\n');
                    let shown: Vec<_> =
                        lines.filter_map(|line| self.shown(channel, line)).flatten().collect();
                    return Ok(Some((channel, shown.concat().into())));
                }
                Err(Failure::Operation { .. }) if self.request.resumes => self.resume().await?,
                other => return other,
            }
        }
    }

    async fn resume(&mut self) -> Result<(), Failure> {
        let (since, deadline) = (self.position.resume(), Instant::now() + RESUME_PATIENCE);
        loop {
            tokio::time::sleep(RESUME_PAUSE).await;
            match self.request.send(since.as_deref()).await {
                Err(failure @ Failure::Daemon { status: ..500, .. }) => return Err(failure),
                Err(_) if Instant::now() < deadline && !self.request.client.is_swarm() => {}
                reader => return reader.map(|reader| self.reader = reader),
            }
        }
    }

    /// The time, details and text of a line, as far as they were asked for. None for a line that is not shown.
    fn shown<'l>(&mut self, channel: Channel, line: &'l [u8]) -> Option<[&'l [u8]; 3]> {
        let word =
            |text: &'l [u8]| text.split_at(text.iter().position(|byte| *byte == b' ').map_or(0, |at| at + 1));
        let (stamp, rest) = word(line);
        // The rest of a very long line on a terminal has no time.
        let Some(at) = str::from_utf8(stamp).ok().and_then(|text| text.trim_end().parse().ok()) else {
            return Some([b"", b"", line]);
        };
        let (details, text) = if self.request.has_details { word(rest) } else { rest.split_at(0) };
        let mut pairs = str::from_utf8(details).unwrap_or_default().split(',');
        let node = pairs.find(|pair| pair.starts_with(NODE_ID_LABEL)).unwrap_or_default();
        if (channel == Channel::Error || self.reader.is_raw()) && text.starts_with(b"skep: ") {
            self.position.note_gap();
        } else if !self.position.is_new(node, at) {
            return None;
        }
        let only = |is_wanted, part: &'l [u8]| if is_wanted { part } else { b"" };
        Some([only(self.request.flags.timestamps, stamp), only(self.details, details), text])
    }
}

fn write(channel: Channel, bytes: &[u8]) -> Result<(), Failure> {
    match channel {
        Channel::Out => output::raw(bytes),
        Channel::Error => output::raw_error(bytes),
    }
}
