//! Reads the answers of registries, with limits for size and time.

use bytes::{Bytes, BytesMut};
use reqwest::header::HeaderMap;
use reqwest::{Response, StatusCode, Url};

use super::failed::FailedAttempt;
use super::transport::SILENCE;
use crate::Error;

/// A complete answer.
#[derive(Debug)]
pub(crate) struct Answer {
    pub(crate) status: StatusCode,
    /// The URL that sent it, after redirects.
    pub(crate) url: Url,
    /// Whether the answer came by plain HTTP although the registry must use HTTPS.
    pub(crate) lost_encryption: bool,
    pub(crate) headers: HeaderMap,
    pub(crate) bytes: Bytes,
}

impl Answer {
    /// The text of a header. None if the header is missing or not valid text.
    pub(crate) fn header(&self, name: &str) -> Option<&str> {
        self.headers.get(name)?.to_str().ok()
    }
}

/// Reads a body of at most `limit` bytes.
pub(crate) async fn body(
    registry: &str,
    mut response: Response,
    what: &str,
    limit: u64,
) -> Result<Bytes, FailedAttempt> {
    let too_large = || Error::TooLarge { what: what.to_owned(), limit };
    if response.content_length().is_some_and(|length| length > limit) {
        return Err(too_large().into());
    }
    let mut bytes = BytesMut::new();
    while let Some(chunk) = chunk(registry, &mut response).await? {
        if (bytes.len() + chunk.len()) as u64 > limit {
            return Err(too_large().into());
        }
        bytes.extend_from_slice(&chunk);
    }
    Ok(bytes.freeze())
}

/// The next piece of a body. Fails if it does not arrive in time.
pub(crate) async fn chunk(registry: &str, response: &mut Response) -> Result<Option<Bytes>, FailedAttempt> {
    let chunk = tokio::time::timeout(SILENCE, response.chunk()).await;
    chunk
        .map_err(|late| FailedAttempt::late(registry, late))?
        .map_err(|error| FailedAttempt::of(registry, error))
}
