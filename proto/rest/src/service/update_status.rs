//! The progress of a service update, and of a job.

use serde::{Deserialize, Serialize};
use skep_model::{Reason, TaskErrorKind};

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
    /// Whether it is paused on request, and not by a failure. Docker does not have this field.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub paused_by_user: bool,
    /// Whether the new version is a canary that has not been promoted. Docker does not have this field.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub canary: bool,
}

/// The progress of a service's `pre_start` steps.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct PreStartStatus {
    /// `running`, `succeeded` or `failed`.
    pub state: String,
    pub message: String,
    /// The id of the task of each step that has started, in order, as far as they are still kept.
    pub tasks: Vec<String>,
}

/// The state of a service's newest release.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct ReleaseStatus {
    /// `waiting`, `rolling out`, `idle`, `unhealthy`, `proven` or `failed`.
    pub state: String,
    /// `update`, `rollback`, `restart` or `rotation`.
    pub cause: String,
    /// Why it has failed.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub error: String,
    /// Whether some routes, ports, schedule or replicas stay as they were until its deployment has succeeded.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub deferred: bool,
    /// Whether it has started on the data of the proven release, and is not proven itself.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub opened_data: bool,
    /// Whether its program is a migration or seed, which is meant to end.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub runs_once: bool,
    /// Whether that has run, and gets no task of this release.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub finished: bool,
}

impl UpdateStatus {
    /// A scheduled job has all that was asked for as soon as it has its spec. Without this, Docker's client waits for its next run.
    pub(crate) fn of_schedule(service: &skep_model::Service) -> Option<Self> {
        service.spec.schedule.as_ref()?;
        let at = rfc3339(service.meta.created_at);
        let (state, message) = ("completed".into(), "it runs on its schedule".into());
        Some(Self { state, message, started_at: at.clone(), completed_at: at, ..Self::default() })
    }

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
    /// The stable code of the error.
    pub error_code: String,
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
    /// When its schedule starts the next one. Docker does not have this field.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub next_execution: String,
}

impl From<&skep_model::UpdateStatus> for UpdateStatus {
    fn from(status: &skep_model::UpdateStatus) -> Self {
        let paused_by_user = status.held && status.canary != skep_model::CanaryState::TooFewRequests;
        Self {
            state: status.shown_state().to_string(),
            started_at: rfc3339(status.started_at),
            completed_at: status.completed_at.map(rfc3339).unwrap_or_default(),
            message: if paused_by_user { "paused by a user".into() } else { status.message.to_string() },
            paused_by_user,
            canary: status.is_trial(),
            slots: status.slots,
            failures: status.failures,
            first_failure: status.first_failure.as_deref().map(UpdateFailure::from),
        }
    }
}

impl UpdateFailure {
    pub fn error_kind(&self) -> TaskErrorKind {
        super::task::error_kind(&self.error_code)
    }
}

impl From<&skep_model::UpdateFailure> for UpdateFailure {
    fn from(failure: &skep_model::UpdateFailure) -> Self {
        Self {
            task_id: failure.task.map(|task| task.to_string()).unwrap_or_default(),
            error: failure.error.to_string(),
            error_code: failure.error.code().into(),
            log_tail: failure.log_tail.clone(),
        }
    }
}

impl JobStatus {
    /// None if the service is no job. Docker's client needs one also before the first run.
    pub(crate) fn of(service: &skep_model::Service) -> Option<Self> {
        let run = service.job.unwrap_or_default();
        service.spec.mode.is_job().then(|| Self {
            job_iteration: Version { index: run.iteration },
            last_execution: rfc3339(run.started_at),
            next_execution: crate::next_run(service),
        })
    }
}
