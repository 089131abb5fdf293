//! Faults that a test can switch on in the test registry.

use std::time::Duration;

/// Faults and unusual behaviour of the test registry. By default there are none.
#[derive(Clone, Debug, Default)]
pub struct Faults {
    /// Connections break after this many bytes of a blob.
    pub cut_after: Option<usize>,
    /// The server ignores the requested range and always sends the whole blob.
    pub ignore_range: bool,
    /// A requested part of a blob starts this many bytes too late, or too early if the number is negative.
    pub shift_range: i64,
    /// Requests for blobs are redirected to another server, which refuses an `Authorization` header.
    pub redirect_blobs: bool,
    /// Requests for manifests are redirected to the server with this URL.
    pub manifests_at: Option<String>,
    /// Every redirect leads to another redirect.
    pub endless_redirects: bool,
    /// The last byte of each blob is wrong.
    pub wrong_bytes: bool,
    /// Answers lack the header `Docker-Content-Digest`.
    pub no_digest: bool,
    /// Answers lack the header `Content-Length`.
    pub no_length: bool,
    /// The server does not support `HEAD`.
    pub no_head: bool,
    /// The server lists tags in pages of this size.
    pub tags_per_page: Option<usize>,
    /// Each token is valid for this many requests.
    pub requests_per_token: Option<u32>,
    /// The content of an upload must be sent with `PATCH`.
    pub only_parts: bool,
    /// Requests to mount a blob are refused.
    pub no_mounts: bool,
    /// The next requests are refused with these answers, one after the other. Requests for tokens do not
    /// count.
    pub refusals: Vec<Refusal>,
    /// The delay before every answer.
    pub delay: Duration,
}

/// An answer that refuses a request.
#[derive(Clone, Debug, Default)]
pub struct Refusal {
    /// The HTTP status.
    pub status: u16,
    /// The registry's error code, such as `TOOMANYREQUESTS`.
    pub code: String,
    /// The registry's message.
    pub message: String,
    /// The value of the header `Retry-After`.
    pub retry_after: Option<String>,
}

impl Refusal {
    /// A refusal with only a status.
    pub fn new(status: u16) -> Self {
        Self { status, ..Self::default() }
    }
}
