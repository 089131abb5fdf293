//! The responses that the proxy makes itself.

use std::time::SystemTime;

use bytes::Bytes;
use http::{HeaderMap, HeaderName, HeaderValue, StatusCode, header};

use super::{Length, Response};

pub(crate) struct LocalResponse {
    pub(super) status: StatusCode,
    body: Bytes,
    content_type: &'static str,
    field: Option<Box<(HeaderName, HeaderValue)>>,
}

impl LocalResponse {
    pub(crate) fn text(status: StatusCode, line: &str) -> Self {
        Self::exactly(status, format!("{line}\n").into())
    }

    pub(crate) fn bad(line: &str) -> Self {
        Self::text(StatusCode::BAD_REQUEST, line)
    }

    pub(super) fn exactly(status: StatusCode, body: Bytes) -> Self {
        Self { status, body, content_type: "text/plain; charset=utf-8", field: None }
    }

    pub(super) fn html(status: StatusCode, body: Bytes) -> Self {
        Self { status, body, content_type: "text/html; charset=utf-8", field: None }
    }

    pub(super) fn too_large() -> Self {
        Self::text(StatusCode::PAYLOAD_TOO_LARGE, "the body is larger than this route allows")
    }

    pub(super) fn redirect(base: &str, [slash, target]: [&str; 2]) -> Self {
        let url = [base, slash, target].concat();
        Self::text(StatusCode::PERMANENT_REDIRECT, &format!("moved to {url}")).with(header::LOCATION, &url)
    }

    pub(super) fn with(self, name: HeaderName, value: &str) -> Self {
        Self { field: HeaderValue::from_str(value).ok().map(|value| Box::new((name, value))), ..self }
    }

    pub(super) fn into_parts(self, head_only: bool) -> (Response, Bytes) {
        let mut fields = HeaderMap::new();
        fields.insert(header::CONTENT_TYPE, HeaderValue::from_static(self.content_type));
        fields.insert(header::X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
        fields.extend(self.field.map(|field| *field));
        add_date(&mut fields);
        let mut length = Length::Known(self.body.len() as u64);
        if head_only {
            fields.insert(header::CONTENT_LENGTH, self.body.len().into());
            length = Length::Absent;
        }
        (Response { status: self.status, fields, length }, self.body)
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
