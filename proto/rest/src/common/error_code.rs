//! The stable codes of error answers.

use serde::{Deserialize, Serialize};

/// Why a request was refused. Programs decide by this, not by the message. docs/api.md lists the codes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ErrorCode {
    Invalid,
    /// A reference matches several objects.
    Ambiguous,
    /// The request would harm the swarm.
    Harmful,
    /// The request is not possible in the current state.
    Precondition,
    CommandNotFound,
    CommandNotExecutable,
    Unauthorized,
    Forbidden,
    NotFound,
    NoSuchImage,
    /// The daemon does not know the method and path.
    NoSuchCall,
    Conflict,
    NameTaken,
    /// The request would do harm to which nobody has consented.
    NeedsConsent,
    /// A deployment would undo what was done after its command began.
    Overtaken,
    /// Somebody else has changed the object since it was read.
    OutOfSequence,
    Unsupported,
    NotManager,
    AlreadyInSwarm,
    Locked,
    NoQuorum,
    /// The change may or may not have been made.
    OutcomeUnknown,
    Unavailable,
    Internal,
    /// A code of a newer version.
    #[serde(other)]
    Other,
}

impl ErrorCode {
    /// The code for errors of which only the HTTP status is known.
    pub fn of_status(status: u16) -> Self {
        match status {
            401 => Self::Unauthorized,
            403 => Self::Forbidden,
            404 => Self::NotFound,
            409 => Self::Conflict,
            400..=499 => Self::Invalid,
            501 => Self::Unsupported,
            503 => Self::Unavailable,
            _ => Self::Internal,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ErrorMessage;

    #[test]
    fn a_code_counts_and_only_without_one_the_status_does() {
        let code = |json: &str| serde_json::from_str::<ErrorMessage>(json).unwrap().code_for(503);
        assert_eq!(
            code(r#"{"message": "in other words", "code": "outcome-unknown"}"#),
            ErrorCode::OutcomeUnknown
        );
        assert_eq!(code(r#"{"message": "may or may not", "code": "no-quorum"}"#), ErrorCode::NoQuorum);
        assert_eq!(code(r#"{"message": "no leader"}"#), ErrorCode::Unavailable);
        assert_eq!(code(r#"{"message": "", "code": "from-the-future"}"#), ErrorCode::Other);
    }
}
