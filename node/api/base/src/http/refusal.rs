//! Error responses.

use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use axum::{Extension, Json};
use skep_rest::{ChangeFinding, ErrorCode, ErrorMessage};

/// An error response: an HTTP status, a stable code and a message for the user.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Refusal {
    pub status: StatusCode,
    pub code: ErrorCode,
    /// What failed, why, and what to do.
    pub message: String,
    /// What needs consent, if that is why.
    pub findings: Vec<ChangeFinding>,
}

impl Refusal {
    pub fn new(status: StatusCode, message: impl std::fmt::Display) -> Self {
        let code = ErrorCode::of_status(status.as_u16());
        Self { status, code, message: message.to_string(), findings: Vec::new() }
    }

    /// With a code that says more than the status.
    pub fn coded(self, code: ErrorCode) -> Self {
        Self { code, ..self }
    }

    /// The request is invalid (400).
    pub fn malformed(message: impl std::fmt::Display) -> Self {
        Self::new(StatusCode::BAD_REQUEST, message)
    }

    /// The caller lacks a right (403).
    pub fn denied(message: impl std::fmt::Display) -> Self {
        Self::new(StatusCode::FORBIDDEN, message)
    }

    pub fn is_denial(&self) -> bool {
        self.status == StatusCode::FORBIDDEN
    }

    /// There is no such object (404).
    pub fn not_found(message: impl std::fmt::Display) -> Self {
        Self::new(StatusCode::NOT_FOUND, message)
    }

    /// Skep does not support this (501).
    pub fn unsupported(what: impl std::fmt::Display) -> Self {
        let message = format!("{what} is not supported by this version of Skep");
        Self::new(StatusCode::NOT_IMPLEMENTED, message)
    }
}

impl IntoResponse for Refusal {
    fn into_response(self) -> Response {
        let body = ErrorMessage {
            message: self.message.clone(),
            code: Some(self.code),
            findings: self.findings.clone(),
        };
        (self.status, Extension(self), Json(body)).into_response()
    }
}

pub fn unavailable(reason: impl std::fmt::Display) -> Refusal {
    Refusal::new(StatusCode::SERVICE_UNAVAILABLE, reason)
}
