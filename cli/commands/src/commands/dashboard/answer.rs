//! Errors and streams as answers to the page.

use axum::Json;
use axum::body::Body;
use axum::response::{IntoResponse, Response};
use futures::{Stream, StreamExt};
use http::{StatusCode, header};
use serde::Serialize;
use skep_client::Failure;
use skep_rest::ErrorMessage;

/// Why a request was not carried out. The page shows the text.
#[derive(Debug)]
pub(super) struct Refusal(StatusCode, String);

impl Refusal {
    pub(super) fn new(status: StatusCode, message: &str) -> Self {
        Self(status, message.to_owned())
    }
}

impl From<Failure> for Refusal {
    /// The daemon's status is not passed on: a registry's 401 would look like a wrong token. The page takes 502 for a
    /// failure that may pass, and reads again.
    fn from(failure: Failure) -> Self {
        match failure {
            Failure::Daemon { status: 404, message, .. } => Self(StatusCode::NOT_FOUND, message),
            Failure::Daemon { status: 500.., message, .. } => Self(StatusCode::BAD_GATEWAY, message),
            Failure::Daemon { message, .. }
            | Failure::NeedsConsent { message, .. }
            | Failure::Invalid(message) => Self(StatusCode::BAD_REQUEST, message),
            other => Self(StatusCode::BAD_GATEWAY, other.to_string()),
        }
    }
}

impl IntoResponse for Refusal {
    fn into_response(self) -> Response {
        (self.0, Json(ErrorMessage { message: self.1, code: None, findings: Vec::new() })).into_response()
    }
}

/// An answer with one value in each line.
pub(super) fn lines(values: impl Stream<Item: Serialize> + Send + 'static) -> Response {
    json(Body::from_stream(values.map(|value| serde_json::to_string(&value).map(|line| line + "\n"))))
}

pub(super) fn json(body: Body) -> Response {
    ([(header::CONTENT_TYPE, "application/json")], body).into_response()
}
