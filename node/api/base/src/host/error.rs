//! The errors that the node behind the API returns.

use skep_rest::ErrorCode;
use thiserror::Error;

/// The kind of an error; `http/status.rs` maps each kind to an HTTP status.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HostErrorKind {
    /// The request is malformed.
    Invalid,
    /// A given secret, such as a password or key, is wrong.
    Unauthorized,
    /// The object is read-only.
    Forbidden,
    /// There is no such object.
    NotFound,
    /// The object is in use, or already in the requested state.
    Conflict,
    /// This node is not in a swarm or is not a manager, or it cannot leave without harm.
    NotInSwarm,
    /// This node is already in a swarm.
    AlreadyInSwarm,
    /// Nobody can answer now: there is no leader or no majority, or the daemon is shutting down.
    Unavailable,
    /// Something failed on this node.
    Internal,
}

/// An error from the node behind the API.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
#[error("{message}")]
pub struct HostError {
    pub kind: HostErrorKind,
    /// What failed, on what, why, and what to do.
    pub message: String,
    /// The exit code of a command that could not be run: 127 if there is no such program. None for other
    /// errors.
    pub exit_code: Option<i32>,
    /// The API's code, if it says more than the kind.
    pub code: Option<ErrorCode>,
}

impl HostError {
    /// Creates an error.
    pub fn new(kind: HostErrorKind, message: impl std::fmt::Display) -> Self {
        Self { kind, message: message.to_string(), exit_code: None, code: None }
    }

    #[must_use]
    pub fn with_code(self, code: Option<ErrorCode>) -> Self {
        Self { code, ..self }
    }

    /// Adds the exit code of a command that could not be run.
    #[must_use]
    pub fn with_exit_code(self, exit_code: Option<i32>) -> Self {
        Self { exit_code, ..self }
    }
}
