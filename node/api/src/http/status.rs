//! Maps errors to the HTTP statuses that Docker's Engine API uses for them.

use axum::http::StatusCode;
use skep_manager::ControlError;
use skep_rest::{RequestError, Unsupported};
use skep_store::FindError;

use crate::host::error::{HostError, HostErrorKind};
use crate::http::refusal::Refusal;

impl From<ControlError> for Refusal {
    fn from(error: ControlError) -> Self {
        let status = match &error {
            ControlError::Invalid(_)
            | ControlError::Harmful(_)
            | ControlError::Precondition(_)
            | ControlError::Ambiguous(_) => StatusCode::BAD_REQUEST,
            ControlError::Overtaken(_) => StatusCode::PRECONDITION_FAILED,
            ControlError::Unsupported(_) => StatusCode::NOT_IMPLEMENTED,
            ControlError::Denied(_) => StatusCode::FORBIDDEN,
            ControlError::NotFound(_) => StatusCode::NOT_FOUND,
            ControlError::NameTaken { .. } => StatusCode::CONFLICT,
            // The status is Docker's. Clients look for "update out of sequence" in the text.
            ControlError::OutOfSequence => StatusCode::INTERNAL_SERVER_ERROR,
            ControlError::Unavailable(_) | ControlError::Tokens(_) => StatusCode::SERVICE_UNAVAILABLE,
        };
        Self::new(status, error)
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
        Self::new(status, error)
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
