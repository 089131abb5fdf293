//! Maps errors to their codes, and to the HTTP statuses that Docker's Engine API uses for them.

use axum::http::StatusCode;
use skep_manager::ControlError;
use skep_rest::{ErrorCode, RequestError, Unsupported};
use skep_store::{FindError, ProposeError};

use crate::host::error::{HostError, HostErrorKind};
use crate::http::refusal::Refusal;
use crate::plan::shown_findings;

impl From<ControlError> for Refusal {
    fn from(error: ControlError) -> Self {
        let (status, code) = match &error {
            ControlError::Invalid(_) => (StatusCode::BAD_REQUEST, ErrorCode::Invalid),
            ControlError::Harmful(_) => (StatusCode::BAD_REQUEST, ErrorCode::Harmful),
            ControlError::Precondition(_) => (StatusCode::BAD_REQUEST, ErrorCode::Precondition),
            ControlError::Ambiguous(_) => (StatusCode::BAD_REQUEST, ErrorCode::Ambiguous),
            ControlError::Overtaken(_) => (StatusCode::PRECONDITION_FAILED, ErrorCode::Overtaken),
            ControlError::Unsupported(_) => (StatusCode::NOT_IMPLEMENTED, ErrorCode::Unsupported),
            ControlError::Denied(_) => (StatusCode::FORBIDDEN, ErrorCode::Forbidden),
            ControlError::NotFound(_) => (StatusCode::NOT_FOUND, ErrorCode::NotFound),
            ControlError::NameTaken { .. } => (StatusCode::CONFLICT, ErrorCode::NameTaken),
            ControlError::NeedsConsent(findings) => {
                let refusal = Self::new(StatusCode::CONFLICT, &error).coded(ErrorCode::NeedsConsent);
                return Self { findings: shown_findings(findings), ..refusal };
            }
            // The status is Docker's. Its clients look for "update out of sequence" in the text.
            ControlError::OutOfSequence => (StatusCode::INTERNAL_SERVER_ERROR, ErrorCode::OutOfSequence),
            ControlError::Unavailable(ProposeError::Unknown | ProposeError::Storage { .. }) => {
                (StatusCode::SERVICE_UNAVAILABLE, ErrorCode::OutcomeUnknown)
            }
            ControlError::Unavailable(ProposeError::NoQuorum { .. }) => {
                (StatusCode::SERVICE_UNAVAILABLE, ErrorCode::NoQuorum)
            }
            ControlError::Unavailable(_) | ControlError::Tokens(_) => {
                (StatusCode::SERVICE_UNAVAILABLE, ErrorCode::Unavailable)
            }
        };
        Self::new(status, error).coded(code)
    }
}

impl From<FindError> for Refusal {
    fn from(error: FindError) -> Self {
        ControlError::from(error).into()
    }
}

impl From<HostError> for Refusal {
    fn from(error: HostError) -> Self {
        let status = match error.kind {
            HostErrorKind::Invalid => StatusCode::BAD_REQUEST,
            HostErrorKind::Unauthorized => StatusCode::UNAUTHORIZED,
            HostErrorKind::Forbidden => StatusCode::FORBIDDEN,
            HostErrorKind::NotFound => StatusCode::NOT_FOUND,
            HostErrorKind::Conflict => StatusCode::CONFLICT,
            HostErrorKind::NotInSwarm | HostErrorKind::AlreadyInSwarm | HostErrorKind::Unavailable => {
                StatusCode::SERVICE_UNAVAILABLE
            }
            HostErrorKind::Internal => StatusCode::INTERNAL_SERVER_ERROR,
        };
        let code = error.code.unwrap_or(match (error.kind, error.exit_code) {
            (_, Some(127)) => ErrorCode::CommandNotFound,
            (_, Some(126)) => ErrorCode::CommandNotExecutable,
            (HostErrorKind::AlreadyInSwarm, _) => ErrorCode::AlreadyInSwarm,
            _ => ErrorCode::of_status(status.as_u16()),
        });
        Self::new(status, error).coded(code)
    }
}

impl From<Unsupported> for Refusal {
    fn from(error: Unsupported) -> Self {
        match error {
            Unsupported::Field { .. } | Unsupported::Instead { .. } => {
                Self::new(StatusCode::NOT_IMPLEMENTED, error)
            }
            Unsupported::Value { .. } => Self::malformed(error),
        }
    }
}

impl From<RequestError> for Refusal {
    fn from(error: RequestError) -> Self {
        match error {
            RequestError::Invalid(_) => Self::malformed(error),
            RequestError::Unsupported(unsupported) => unsupported.into(),
        }
    }
}
