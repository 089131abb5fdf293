//! Reading and following a container's log.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use skep_keeper::log::{LogLine, LogOptions, LogReader};
use skep_logstore::LogStore;
use skep_runtime::Env;

use crate::containers::dependencies::Dependencies;
use crate::containers::model::container::Container;
use crate::containers::model::state::Phase;
use crate::containers::store::directory::Directories;
use crate::containers::store::table::ContainerTable;
use crate::error::EngineError;

/// How often a followed log is checked for new lines: often enough to feel live, rarely enough to cost next
/// to nothing.
const FOLLOW_INTERVAL: Duration = Duration::from_millis(200);
/// Number of lines read at a time.
const LINES_AT_ONCE: usize = 256;

/// Which lines of a log to read.
#[derive(Clone, Copy, Debug, Default)]
pub struct LogRequest {
    /// Not older than this, nanoseconds since the epoch; 0 for all.
    pub since_ns: u64,
    /// Not newer than this; 0 for all.
    pub until_ns: u64,
    /// Only the last ones.
    pub tail: Option<u64>,
    /// Wait for more while the container runs.
    pub follow: bool,
}

/// A log that is being read.
pub struct LogLines {
    reader: Option<LogReader>,
    waiting: std::collections::VecDeque<LogLine>,
    container: Arc<Container>,
    request: LogRequest,
    ended: bool,
}

impl std::fmt::Debug for LogLines {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_struct("LogLines").field("container", &self.container.info.id).finish_non_exhaustive()
    }
}

impl LogLines {
    pub(crate) async fn open(
        path: PathBuf,
        container: Arc<Container>,
        request: LogRequest,
    ) -> Result<Self, EngineError> {
        let options = LogOptions {
            since_ns: (request.since_ns != 0).then_some(request.since_ns),
            until_ns: (request.until_ns != 0).then_some(request.until_ns),
            tail: request.tail.map(|lines| usize::try_from(lines).unwrap_or(usize::MAX)),
        };
        let open = if request.follow { LogReader::open } else { LogReader::open_written };
        let opened = skep_runtime::spawn_blocking(move || open(&path, options));
        let reader = match opened.await? {
            Ok(reader) => Some(reader),
            // A container that was never started has no log.
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => None,
            Err(error) => return Err(EngineError::file("open the log")(error)),
        };
        let ended = reader.is_none();
        Ok(Self { reader, waiting: std::collections::VecDeque::new(), container, request, ended })
    }

    /// The next line; none at the end.
    ///
    /// # Errors
    /// When the log cannot be read.
    pub async fn next(&mut self) -> Result<Option<LogLine>, EngineError> {
        loop {
            if let Some(line) = self.waiting.pop_front() {
                return Ok(Some(line));
            }
            if self.ended {
                return Ok(None);
            }
            // Checked before reading, so that everything written before the end is read.
            let (version, over) = self.is_over();
            if !self.read_more().await? {
                self.ended = over;
                if !over {
                    // Wakes up at once when the container ends.
                    let changed = self.container.state.changed(version);
                    let _ = tokio::time::timeout(FOLLOW_INTERVAL, changed).await;
                }
            }
        }
    }

    /// Whether no more of the requested lines will be written, with the version of the state that says so.
    fn is_over(&self) -> (u64, bool) {
        let (version, state) = self.container.state.get_versioned();
        let ended = state.removed || state.phase == Phase::Exited;
        (version, !self.request.follow || ended)
    }

    async fn read_more(&mut self) -> Result<bool, EngineError> {
        let Some(mut reader) = self.reader.take() else { return Ok(false) };
        let read = skep_runtime::spawn_blocking(move || {
            let mut lines = std::collections::VecDeque::new();
            while lines.len() < LINES_AT_ONCE {
                match reader.next_line()? {
                    Some(line) => lines.push_back(line),
                    None => break,
                }
            }
            Ok::<_, std::io::Error>((reader, lines))
        });
        let (reader, lines) = read.await?.map_err(EngineError::file("read the log"))?;
        self.reader = Some(reader);
        self.waiting = lines;
        Ok(!self.waiting.is_empty())
    }
}

/// Reads the logs of containers, forwards them to log servers, and keeps those of tasks.
#[derive(Debug)]
pub struct ContainerLogs {
    pub(super) env: Env,
    pub(super) table: Arc<ContainerTable>,
    pub(super) directories: Arc<Directories>,
    pub(super) kept: Arc<LogStore>,
}

impl ContainerLogs {
    pub(crate) fn new(shared: &Dependencies) -> Arc<Self> {
        Arc::new(Self {
            env: shared.env.clone(),
            table: shared.table.clone(),
            directories: shared.directories.clone(),
            kept: shared.kept_logs.clone(),
        })
    }

    /// Reads a container's log.
    ///
    /// # Errors
    /// When there is no such container, or its log cannot be read.
    pub async fn read(&self, id: &str, request: LogRequest) -> Result<LogLines, EngineError> {
        let container = self.table.find(id)?;
        if !container.info.logs {
            return Err(EngineError::State("configured logging driver does not support reading".into()));
        }
        let path = self.log_path(&container.info.id);
        LogLines::open(path, container, request).await
    }

    /// Path of a container's log.
    pub fn log_path(&self, id: &str) -> PathBuf {
        self.directories.of(id).path("container.log")
    }
}
