//! Why a call failed, or a command that is made of calls.

use skep_model::version::TooOld;
use skep_rest::{ChangeFinding, ErrorCode};
use thiserror::Error;

use crate::remote_failure::{NOT_RUNNING, RemoteFailure, SOCKET_DENIED};
use crate::socket_advice;

/// Why a command failed.
#[derive(Debug, Error)]
pub enum Failure {
    /// No daemon listens on the socket.
    #[error("{NOT_RUNNING} at {host}: is it running? Start it with: {}", socket_advice::how_to_start())]
    NotRunning { host: String },
    /// The user may not use the socket.
    #[error("{SOCKET_DENIED} at {host}: {}", socket_advice::how_to_be_let_in())]
    Denied { host: String },
    /// A daemon on another host cannot be reached, or no longer.
    #[error("the connection to {host} failed: {reason}")]
    Unreachable { host: String, reason: String },
    /// A daemon is from before the last release.
    #[error(transparent)]
    TooOld(#[from] TooOld),
    /// The daemon refused the request, or failed.
    #[error("Error response from daemon: {message}")]
    Daemon { status: u16, code: ErrorCode, message: String },
    /// The managers have refused a change, because it would do harm to which the user has not consented.
    #[error("{message}")]
    NeedsConsent { message: String, findings: Vec<ChangeFinding> },
    /// The daemon's answer cannot be read or is incomplete, or a local operation failed.
    #[error("{doing}: {reason}")]
    Operation { doing: String, reason: String },
    /// A file cannot be read or written.
    #[error("{path}: {source}")]
    File {
        path: String,
        #[source]
        source: std::io::Error,
    },
    /// A compose file cannot be deployed.
    #[error("{0}")]
    Compose(String),
    /// The user's input is wrong or cannot be carried out.
    #[error("{0}")]
    Invalid(String),
    /// An argument is missing that only some uses need.
    #[error("{0}")]
    Usage(&'static str),
    /// The tasks of a service keep failing.
    #[error("{0}")]
    NotConverged(String),
    /// The timeout ran out.
    #[error("{0}")]
    TimedOut(String),
    /// An update failed and was rolled back.
    #[error("{0}")]
    RolledBack(String),
    /// An update or rollback is paused.
    #[error("{0}")]
    Paused(String),
    /// Contact was lost after a change was sent.
    #[error("{0}\nThe outcome is unknown: check the current state before you repeat the command.")]
    Unknown(String),
    /// `doctor` found faults, and has printed them.
    #[error("there are faults")]
    FaultsFound,
    /// A container ended with this exit code. Its output has been shown, so no message is printed.
    #[error("the container ended with exit code {0}")]
    Ended(u8),
    /// A container or command could not be started.
    #[error("{message}")]
    NotRun {
        message: String,
        /// The exit code: 125, 126 or 127, as in Docker.
        code: u8,
    },
    /// The program that reads the output has closed it.
    #[error("the output is closed")]
    OutputClosed,
}

impl Failure {
    /// An error that came without an answer of its own, such as one in the middle of a stream.
    pub fn daemon(status: u16, message: impl Into<String>) -> Self {
        Self::Daemon { status, code: ErrorCode::of_status(status), message: message.into() }
    }

    /// The code with which the daemon refused.
    pub fn code(&self) -> Option<ErrorCode> {
        if let Self::Daemon { code, .. } = self { Some(*code) } else { None }
    }

    /// For a call or a script over ssh: why `skep` failed on the other host.
    pub fn remote(&self) -> Option<RemoteFailure> {
        match self {
            Self::Unreachable { reason, .. } | Self::Operation { reason, .. } => {
                RemoteFailure::from_stderr(reason)
            }
            _ => None,
        }
    }

    /// Whether the daemon does not know the named object.
    pub fn is_not_found(&self) -> bool {
        matches!(self, Self::Daemon { status: 404, .. })
    }

    pub fn file(path: &std::path::Path, source: std::io::Error) -> Self {
        Self::File { path: path.display().to_string(), source }
    }

    pub fn operation(doing: impl Into<String>, reason: impl std::fmt::Display) -> Self {
        Self::Operation { doing: doing.into(), reason: reason.to_string() }
    }
}
