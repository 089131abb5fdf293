//! The responses that the proxy makes itself.

use std::time::SystemTime;

use bytes::Bytes;
use http::{HeaderMap, HeaderName, HeaderValue, StatusCode, header};

use super::{Length, Response};

/// Tasks may know more.
const METHODS: &str = "GET, HEAD, POST, PUT, PATCH, DELETE, OPTIONS";

pub(crate) struct LocalResponse {
    pub(super) status: StatusCode,
    body: Bytes,
    fields: Box<HeaderMap>,
}

impl LocalResponse {
    pub(crate) fn text(status: StatusCode, line: &str) -> Self {
        Self::exactly(status, format!("{line}\n").into())
    }

    pub(crate) fn bad(line: &str) -> Self {
        Self::text(StatusCode::BAD_REQUEST, line)
    }

    pub(super) fn exactly(status: StatusCode, body: Bytes) -> Self {
        let answer = Self { status, body, fields: Box::default() };
        answer
            .with(header::CONTENT_TYPE, "text/plain; charset=utf-8")
            .with(header::X_CONTENT_TYPE_OPTIONS, "nosniff")
    }

    pub(super) fn html(status: StatusCode, body: Bytes) -> Self {
        Self::exactly(status, body).with(header::CONTENT_TYPE, "text/html; charset=utf-8")
    }

    /// The response of another service.
    pub(super) fn relayed(head: Response, body: Bytes) -> Self {
        Self { status: head.status, body, fields: Box::new(head.fields) }
    }

    /// Says in front of the text which part has failed.
    pub(super) fn blaming(self, part: &str) -> Self {
        Self { body: [part.as_bytes(), b": ", &self.body].concat().into(), ..self }
    }

    pub(super) fn not_allowed(line: &str) -> Self {
        Self::text(StatusCode::METHOD_NOT_ALLOWED, line).with(header::ALLOW, METHODS)
    }

    /// The proxy's own answer to OPTIONS.
    pub(super) fn options() -> Self {
        Self::exactly(StatusCode::OK, Bytes::new()).with(header::ALLOW, METHODS)
    }

    pub(super) fn too_large() -> Self {
        Self::text(StatusCode::PAYLOAD_TOO_LARGE, "the body is larger than this route allows")
    }

    pub(super) fn redirect(status: StatusCode, url: &str) -> Self {
        Self::text(status, &format!("moved to {url}")).with(header::LOCATION, url)
    }

    pub(super) fn with(mut self, name: HeaderName, value: &str) -> Self {
        if let Ok(value) = HeaderValue::from_bytes(value.as_bytes()) {
            self.fields.insert(name, value);
        }
        self
    }

    pub(super) fn into_parts(self, head_only: bool) -> (Response, Bytes) {
        let mut fields = *self.fields;
        add_date(&mut fields);
        let mut length = Length::Known(self.body.len() as u64);
        if self.status == StatusCode::NOT_MODIFIED {
            length = Length::Absent;
        } else if head_only {
            fields.insert(header::CONTENT_LENGTH, self.body.len().into());
            length = Length::Absent;
        }
        (Response::new(self.status, fields, length), self.body)
    }
}

/// Caches need it, so it is also added to a task's response that lacks it (RFC 9110, 6.6.1).
pub(super) fn add_date(fields: &mut HeaderMap) {
    if !fields.contains_key(header::DATE)
        && let Ok(now) = HeaderValue::try_from(httpdate::fmt_http_date(SystemTime::now()))
    {
        fields.insert(header::DATE, now);
    }
}

/// A path with one slash at its start. Browsers take `//name` and `/\name` for another host.
pub(super) fn local_path(path: &str) -> String {
    format!("/{}", path.trim_start_matches(['/', '\\']))
}
