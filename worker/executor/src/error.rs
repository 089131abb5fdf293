//! Errors of a task's steps.

use skep_model::TaskError;
use thiserror::Error;

/// A step of a task failed.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum ControllerError {
    /// The task cannot run on this node as specified. Trying again here would fail again.
    #[error("{0}")]
    Rejected(TaskError),
    /// A temporary problem. The step may succeed if it is tried again.
    #[error("{0}")]
    Temporary(TaskError),
    /// The container could not be started, or ended immediately.
    #[error("{reason}")]
    Failed {
        reason: TaskError,
        /// The exit code to show, e.g. 127 if the command was not found.
        exit_code: Option<i32>,
    },
}

impl ControllerError {
    pub fn reason(&self) -> &TaskError {
        let (Self::Rejected(reason) | Self::Temporary(reason) | Self::Failed { reason, .. }) = self;
        reason
    }

    /// Whether the same call may succeed later.
    pub fn is_temporary(&self) -> bool {
        matches!(self, Self::Temporary(_))
    }
}
