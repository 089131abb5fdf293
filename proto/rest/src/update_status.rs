//! The progress of a service update, and of a job.

use serde::{Deserialize, Serialize};

use crate::{Version, rfc3339};

/// The state of a service update.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct UpdateStatus {
    /// `updating`, `paused`, `completed`, `rollback_started`, `rollback_paused` or `rollback_completed`.
    pub state: String,
    /// When it began.
    pub started_at: String,
    /// When it ended, successfully or not; empty before.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub completed_at: String,
    /// What it is doing.
    pub message: String,
    /// Number of slots to change when it began. Docker does not have this field and the next two.
    pub slots: u32,
    /// Number of slots in which the new task failed.
    pub failures: u32,
    /// The first of these failures.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub first_failure: Option<UpdateFailure>,
}

impl UpdateStatus {
    /// Whether tasks are being replaced.
    pub fn is_under_way(&self) -> bool {
        matches!(self.state.as_str(), "updating" | "rollback_started")
    }
}

/// A task that failed during an update.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct UpdateFailure {
    #[serde(rename = "TaskID")]
    pub task_id: String,
    pub error: String,
    /// The last lines of its output, oldest first.
    pub log_tail: Vec<String>,
}

/// The current run of a job.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct JobStatus {
    /// Number of the run, from 0.
    pub job_iteration: Version,
    /// When the run was requested.
    pub last_execution: String,
}

impl From<&skep_model::UpdateStatus> for UpdateStatus {
    fn from(status: &skep_model::UpdateStatus) -> Self {
        Self {
            state: status.state.to_string(),
            started_at: rfc3339(status.started_at),
            completed_at: status.completed_at.map(rfc3339).unwrap_or_default(),
            message: status.message.clone(),
            slots: status.slots,
            failures: status.failures,
            first_failure: status.first_failure.as_deref().map(UpdateFailure::from),
        }
    }
}

impl From<&skep_model::UpdateFailure> for UpdateFailure {
    fn from(failure: &skep_model::UpdateFailure) -> Self {
        Self {
            task_id: failure.task.map(|task| task.to_string()).unwrap_or_default(),
            error: failure.error.clone(),
            log_tail: failure.log_tail.clone(),
        }
    }
}

impl From<&skep_model::JobRun> for JobStatus {
    fn from(run: &skep_model::JobRun) -> Self {
        Self { job_iteration: Version { index: run.iteration }, last_execution: rfc3339(run.started_at) }
    }
}
