//! Remembers the first failure of a series. In a crash loop it names the cause, and later ones often only its effects.

use std::path::Path;
use std::{fs, io};

use serde::{Deserialize, Serialize};

use crate::store::ContainerLog;

const FILE: &str = "failures";
/// Series that are remembered for each service.
const SERIES_KEPT: usize = 10;

/// How a task ended.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct TaskFailure {
    /// In nanoseconds since 1970.
    pub at_ns: u64,
    pub exit_code: Option<i32>,
    pub out_of_memory: bool,
    /// The same text for all tasks with the same spec.
    pub spec: String,
    /// The last lines of its output, oldest first.
    pub last_lines: Vec<String>,
}

/// Failures of a service's tasks on one node, with the same spec and no long pause between them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct FailureSeries {
    /// The id of the task that failed first.
    pub task: String,
    pub slot: u32,
    pub first: TaskFailure,
    pub count: u64,
    /// When the last one failed.
    pub last_ns: u64,
}

impl FailureSeries {
    /// After this time without a failure, the next one begins a new series.
    pub const PAUSE_NS: u64 = 10 * 60 * 1_000_000_000;

    /// Whether a failure with this spec at this time belongs to it.
    pub fn goes_on_with(&self, failure: &TaskFailure) -> bool {
        self.first.spec == failure.spec && failure.at_ns <= self.last_ns.saturating_add(Self::PAUSE_NS)
    }
}

/// Oldest first. A file that cannot be read has none.
pub(crate) fn read(directory: &Path) -> Vec<FailureSeries> {
    fs::read(directory.join(FILE))
        .ok()
        .and_then(|bytes| serde_json::from_slice(&bytes).ok())
        .unwrap_or_default()
}

pub(crate) fn note(directory: &Path, log: &ContainerLog, failure: TaskFailure) -> io::Result<()> {
    let mut all = read(directory);
    match all.iter_mut().rfind(|series| series.goes_on_with(&failure)) {
        // A daemon that died before it had reported the failure finds it again.
        Some(series) if series.last_ns == failure.at_ns => return Ok(()),
        Some(series) => {
            (series.count, series.last_ns) = (series.count + 1, series.last_ns.max(failure.at_ns))
        }
        None => all.push(FailureSeries {
            task: log.task.to_string(),
            slot: log.slot,
            count: 1,
            last_ns: failure.at_ns,
            first: failure,
        }),
    }
    write(directory, &all[all.len().saturating_sub(SERIES_KEPT)..])
}

/// Forgets the series that ended before this time. Returns the others.
pub(crate) fn expire(directory: &Path, oldest_ns: u64) -> Vec<FailureSeries> {
    let mut all = read(directory);
    let before = all.len();
    all.retain(|series| series.last_ns >= oldest_ns);
    // A full disk must not keep segments from being removed.
    if all.len() < before
        && let Err(error) = write(directory, &all)
    {
        tracing::debug!(%error, "cannot forget old failures");
    }
    all
}

fn write(directory: &Path, all: &[FailureSeries]) -> io::Result<()> {
    skep_files::replace(&directory.join(FILE), &serde_json::to_vec(all)?)
}
