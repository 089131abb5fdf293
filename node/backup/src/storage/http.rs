//! Sends one request to an S3 server, with retries and a watch for stalls.

use std::pin::pin;
use std::sync::Arc;
use std::time::{Duration, Instant};

use bytes::Bytes;
use parking_lot::Mutex;
use reqwest::header::{CONTENT_LENGTH, CONTENT_RANGE, RANGE};
use reqwest::{Body, Client, Method, StatusCode, Url};
use skep_backoff::Backoff;
use skep_http::{innermost, is_not_tls};
use tokio::runtime::Handle;

use super::refusal::explain;
use super::{Checksum, ReadRange};
use crate::progress::GLANCE;
use crate::{Error, Progress, Result};

/// An upload shows progress each time that the connection takes so much.
const SLICE_BYTES: usize = 64 << 10;
const ERROR_BYTES: usize = 16 << 10;

/// How long a server that is down or slow is waited for.
#[derive(Debug, Clone, Copy)]
pub struct RetryPolicy {
    pub attempts: u32,
    /// The pause after the first attempt. Each further one is twice as long.
    pub pause: Duration,
    /// An attempt ends when no byte has moved for so long.
    pub stall: Duration,
}

impl Default for RetryPolicy {
    /// The pauses add up to 16 s.
    fn default() -> Self {
        Self { attempts: 7, pause: Duration::from_millis(250), stall: Duration::from_secs(45) }
    }
}

pub(super) struct S3Request<'a> {
    /// What is done to the path, for messages.
    pub(super) action: &'static str,
    pub(super) path: &'a str,
    pub(super) method: Method,
    pub(super) body: Option<(Bytes, Checksum)>,
    pub(super) part: ReadRange,
}

pub(super) struct Answer {
    pub(super) url: Url,
    pub(super) body: Vec<u8>,
}

#[derive(Debug, Clone)]
pub(super) struct Http {
    pub(super) handle: Handle,
    pub(super) client: Client,
    pub(super) patience: RetryPolicy,
}

/// When bytes last moved.
type Moved = Arc<Mutex<Instant>>;

impl Http {
    pub(super) fn send(
        &self,
        call: &S3Request<'_>,
        sign: impl Fn() -> Result<String>,
        progress: &Progress,
    ) -> Result<Answer> {
        let mut left = self.patience.attempts;
        let mut backoff = Backoff::new(self.patience.pause, Duration::MAX);
        loop {
            progress.check()?;
            left = left.saturating_sub(1);
            // A signer may block on the runtime itself, so it is called outside of it.
            match sign().and_then(|url| self.handle.block_on(self.attempt(call, &url, progress))) {
                Err(Error::Unreachable(_) | Error::Other(_)) if left > 0 => {
                    progress.sleep(backoff.next_wait())?
                }
                result => return result,
            }
        }
    }

    async fn attempt(&self, call: &S3Request<'_>, url: &str, progress: &Progress) -> Result<Answer> {
        let url =
            Url::parse(url).map_err(|error| Error::Invalid(format!("a signed URL is not valid: {error}")))?;
        let moved = Arc::new(Mutex::new(Instant::now()));
        let mut exchange = pin!(self.exchange(call, &url, &moved));
        loop {
            if let Ok(body) = tokio::time::timeout(GLANCE, &mut exchange).await {
                return Ok(Answer { url: url.clone(), body: body? });
            }
            progress.check()?;
            if moved.lock().elapsed() > self.patience.stall {
                return Err(unreachable(call, &url, &format!("no answer for {:?}", self.patience.stall)));
            }
        }
    }

    async fn exchange(&self, call: &S3Request<'_>, url: &Url, moved: &Moved) -> Result<Vec<u8>> {
        let broken = |error: reqwest::Error| {
            let hint = if is_not_tls(&error) { "; if the server has no TLS, use s3+http://" } else { "" };
            unreachable(call, url, &format!("{}{hint}", innermost(&error.without_url())))
        };
        let mut request = self.client.request(call.method.clone(), url.clone());
        if let Some((body, md5)) = &call.body {
            request = request.header(Checksum::HEADER, md5.to_string());
            request = request.header(CONTENT_LENGTH, body.len()).body(watched(body.clone(), moved.clone()));
        }
        if let ReadRange::Range { offset, length } = call.part {
            let last = offset.saturating_add(length).saturating_sub(1);
            request = request.header(RANGE, format!("bytes={offset}-{last}"));
        }
        let mut response = request.send().await.map_err(broken)?;
        let status = response.status();
        // rclone sends a range with the status of a whole file.
        let is_whole = status == StatusCode::OK && !response.headers().contains_key(CONTENT_RANGE);
        if is_whole && matches!(call.part, ReadRange::Range { offset: 1.., .. }) {
            return Err(Error::Refused(format!("read a part of {}: it does not support ranges", call.path)));
        }
        let limit = if status.is_success() { call.part.max_bytes() as usize } else { ERROR_BYTES };
        let mut body = Vec::with_capacity(limit.min(response.content_length().unwrap_or_default() as usize));
        while body.len() <= limit {
            *moved.lock() = Instant::now();
            let Some(chunk) = response.chunk().await.map_err(broken)? else { break };
            body.extend_from_slice(&chunk);
        }
        if !status.is_success() {
            return Err(explain(call.action, call.path, status, &body));
        }
        call.part.check(call.path, body.len() as u64).map(|()| body)
    }
}

fn watched(bytes: Bytes, moved: Moved) -> Body {
    let slices = (0..bytes.len()).step_by(SLICE_BYTES).map(move |start| {
        *moved.lock() = Instant::now();
        Ok::<_, std::io::Error>(bytes.slice(start..bytes.len().min(start + SLICE_BYTES)))
    });
    Body::wrap_stream(futures::stream::iter(slices))
}

fn unreachable(call: &S3Request<'_>, url: &Url, reason: &str) -> Error {
    let server = url.origin().ascii_serialization();
    Error::Unreachable(format!("cannot {} {} at {server}: {reason}", call.action, call.path))
}
