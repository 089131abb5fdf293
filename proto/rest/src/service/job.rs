//! Jobs and their runs. Docker's API does not have this.

use serde::{Deserialize, Serialize};
use skep_model::{RunRecord, Timestamp};

use crate::known_time;

/// An entry of `GET /jobs`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Job {
    /// The id of the service.
    #[serde(rename = "ID")]
    pub id: String,
    pub name: String,
    /// As in a stack file; empty if it has none.
    pub schedule: String,
    /// When it is to run next; empty without a schedule.
    pub next_run: String,
    /// Whether its scheduled times are skipped, because it is suspended, stopped or scaled to 0.
    pub suspended: bool,
    /// Newest first.
    pub runs: Vec<Run>,
}

/// One run of a job, or scheduled times in a row that got none.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Run {
    /// Its number, from 1; 0 for times without a run.
    pub run: u64,
    /// `running`, `succeeded`, `failed`, `replaced`, `skipped` or `missed`.
    pub result: String,
    /// Why it did not succeed.
    pub message: String,
    /// The scheduled time, or the first one; empty if a user or a deployment started it.
    pub due_at: String,
    /// Number of times without a run.
    pub count: u64,
    pub started_at: String,
    pub ended_at: String,
    /// The ids of its tasks that are still kept, with their output.
    pub tasks: Vec<String>,
}

/// The answer to `POST /jobs/{id}/run` and `POST /jobs/{id}/stop`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct RunNumber {
    pub run: u64,
}

impl From<&RunRecord> for Run {
    fn from(record: &RunRecord) -> Self {
        Self {
            run: record.run,
            result: record.result.to_string(),
            message: record.message.to_string(),
            due_at: known_time(record.due_at),
            count: record.ticks,
            started_at: known_time(record.started_at),
            ended_at: known_time(record.ended_at),
            tasks: Vec::new(),
        }
    }
}

/// The next tick of a job in RFC 3339; empty if it has none, or the leader has not computed it yet.
pub fn next_run(service: &skep_model::Service) -> String {
    let runs = service.runs.as_ref().filter(|_| service.spec.schedule.is_some());
    known_time(runs.map_or(Timestamp::NEVER, |runs| runs.next_at))
}
