//! The errors of users' requests.

use skep_identity::IdentityError;
use skep_model::{Invalid, Kind};
use skep_store::{FindError, ProposeError, Refused, WriteError};
use thiserror::Error;

use crate::finding::{Finding, refusal};

/// A user's request failed. Nothing was changed, unless the message says that the outcome is unknown.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum ControlError {
    /// A spec is invalid.
    #[error("invalid spec: {0}")]
    Invalid(#[from] Invalid),
    /// The request is not possible in the current state.
    #[error("{0}")]
    Precondition(String),
    /// A deployment would undo what was done after its command began.
    #[error("{0}")]
    Overtaken(String),
    /// The request is never possible for this kind of object.
    #[error("{0}")]
    Unsupported(String),
    /// The request would harm the swarm.
    #[error("{0}")]
    Harmful(String),
    /// The request would do this harm, and nobody has consented to it.
    #[error("{}", refusal(.0))]
    NeedsConsent(Vec<Finding>),
    /// The caller lacks a right.
    #[error("{0}")]
    Denied(String),
    /// The object does not exist.
    #[error("{0}")]
    NotFound(String),
    /// The reference matches several objects.
    #[error("{0}")]
    Ambiguous(String),
    /// Another object has this name.
    #[error("{}", taken(*kind, name))]
    NameTaken {
        /// The kind of object.
        kind: Kind,
        name: String,
    },
    /// Somebody else has changed the object since it was read.
    #[error("update out of sequence: the object was changed by someone else; read it again")]
    OutOfSequence,
    /// The change could not be replicated.
    #[error(transparent)]
    Unavailable(ProposeError),
    /// New join tokens could not be made.
    #[error(transparent)]
    Tokens(#[from] IdentityError),
}

/// Docker's messages, which scripts rely on.
fn taken(kind: Kind, name: &str) -> String {
    match kind {
        Kind::Network => format!("network with name {name} already exists"),
        Kind::Secret | Kind::Config => format!("{} {name} already exists", kind.word()),
        _ => format!("name conflicts with an existing object: {} {name} already exists", kind.word()),
    }
}

impl From<FindError> for ControlError {
    fn from(error: FindError) -> Self {
        match error {
            FindError::NotFound { .. } => Self::NotFound(error.to_string()),
            FindError::Ambiguous { .. } => Self::Ambiguous(error.to_string()),
        }
    }
}

impl From<WriteError> for ControlError {
    fn from(error: WriteError) -> Self {
        match error {
            WriteError::TooMany { .. }
            | WriteError::Propose(
                ProposeError::TooLarge { .. }
                | ProposeError::OlderManagers { .. }
                | ProposeError::NotMigrated,
            ) => Self::Precondition(error.to_string()),
            WriteError::Propose(ProposeError::Refused(refused)) => match refused {
                Refused::Outdated => Self::Unavailable(refused.into()),
                Refused::NameTaken { kind, name } => Self::NameTaken { kind, name },
                Refused::Conflict { .. } | Refused::Missing { .. } => Self::OutOfSequence,
            },
            WriteError::Propose(error) => Self::Unavailable(error),
        }
    }
}
