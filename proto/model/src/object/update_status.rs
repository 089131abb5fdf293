//! The progress of a service update or rollback.

use std::fmt;

use crate::{Redactable, TaskError, TaskId, Timestamp};

/// The state of the latest update of a service.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct UpdateStatus {
    pub state: UpdateState,
    /// When it began.
    pub started_at: Timestamp,
    /// When it ended, successfully or not.
    pub completed_at: Option<Timestamp>,
    /// What it is doing, for users.
    pub message: Redactable,
    /// Number of slots to change when it began. The allowed failures are a share of this number.
    pub slots: u32,
    /// Number of tasks with the new spec that failed during the update.
    pub failures: u32,
    /// The first of these failures.
    pub first_failure: Option<Box<UpdateFailure>>,
    /// True while a user has paused it. The state stays a running one, because the slots that have begun are still watched.
    pub held: bool,
    pub canary: CanaryState,
}

/// How far the canary of an update has come.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub enum CanaryState {
    /// The update has none.
    #[default]
    None,
    Trying,
    /// Its time is over, and it is tried on until there are enough requests to judge it.
    TooFewRequests,
    Promoted,
    Failed,
}

impl UpdateStatus {
    /// Whether it has a canary that has not been promoted.
    pub fn is_trial(&self) -> bool {
        self.state == UpdateState::Updating
            && !matches!(self.canary, CanaryState::None | CanaryState::Promoted)
    }

    /// The update with another state of its canary. It is paused while there are too few requests.
    #[must_use]
    pub fn with_canary(&self, canary: CanaryState, message: String) -> Self {
        let was_waiting = self.canary == CanaryState::TooFewRequests;
        let is_waiting = canary == CanaryState::TooFewRequests;
        // Unless the wait begins or ends now, a user's decision to pause or resume stands.
        let held = if was_waiting == is_waiting { self.held } else { is_waiting };
        Self { canary, message: message.into(), held, ..self.clone() }
    }

    /// The state as users see it.
    pub fn shown_state(&self) -> UpdateState {
        match self.state {
            UpdateState::Updating if self.held => UpdateState::Paused,
            UpdateState::RollbackStarted if self.held => UpdateState::RollbackPaused,
            state => state,
        }
    }
}

/// A task that failed during an update.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct UpdateFailure {
    /// The task; none if a canary has failed by its requests.
    pub task: Option<TaskId>,
    pub error: TaskError,
    /// The last lines of its output, oldest first.
    pub log_tail: Vec<String>,
}

impl From<TaskError> for UpdateFailure {
    fn from(error: TaskError) -> Self {
        Self { task: None, error, log_tail: Vec::new() }
    }
}

/// The states of an update, named as in Docker.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub enum UpdateState {
    /// Tasks are being replaced.
    #[default]
    Updating,
    /// The update stopped because too many tasks failed.
    Paused,
    /// All tasks have the new spec.
    Completed,
    /// Tasks are being returned to the previous spec.
    RollbackStarted,
    /// The rollback stopped because too many tasks failed.
    RollbackPaused,
    /// All tasks have the previous spec again.
    RollbackCompleted,
}

impl UpdateState {
    /// The state's name as shown to users.
    pub const fn word(self) -> &'static str {
        match self {
            Self::Updating => "updating",
            Self::Paused => "paused",
            Self::Completed => "completed",
            Self::RollbackStarted => "rollback_started",
            Self::RollbackPaused => "rollback_paused",
            Self::RollbackCompleted => "rollback_completed",
        }
    }

    /// Whether tasks are being replaced.
    pub fn is_running(self) -> bool {
        matches!(self, Self::Updating | Self::RollbackStarted)
    }

    /// Whether it is stopped until somebody changes the service.
    pub fn is_paused(self) -> bool {
        matches!(self, Self::Paused | Self::RollbackPaused)
    }

    /// Whether it is a rollback.
    pub fn is_rollback(self) -> bool {
        matches!(self, Self::RollbackStarted | Self::RollbackPaused | Self::RollbackCompleted)
    }
}

impl fmt::Display for UpdateState {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.pad(self.word())
    }
}
