//! Downloads a blob from mirrors and its registry, and resumes after interruptions.

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::{Duration, Instant};

use bytes::Bytes;
use reqwest::header::{CONTENT_RANGE, RANGE};
use reqwest::{Method, Response, StatusCode};

use crate::digest::Hasher;
use crate::remote_repository::RemoteRepository;
use crate::server::{FailedAttempt, Retry, RetryPolicy, chunk};
use crate::{Descriptor, Error};

/// How long to skip a mirror that cannot be reached.
pub(crate) const REST: Duration = Duration::from_secs(60);
/// How long to skip a mirror that sent wrong content.
const LONG_REST: Duration = Duration::from_secs(600);

/// The pause before all sources are tried again.
const ROUND_WAIT: Duration = Duration::from_secs(1);

/// The download of a blob, from one source at a time.
#[derive(Debug)]
pub(crate) struct Transfer {
    descriptor: Descriptor,
    current: RemoteRepository,
    /// The sources that are left in this round. The next one is at the end.
    others: Vec<RemoteRepository>,
    /// All sources, in reverse order.
    all: Vec<RemoteRepository>,
    /// Since when no source has sent any data.
    stalled_since: Option<Instant>,
    retry_policy: RetryPolicy,
    retries: Arc<AtomicU32>,
    hasher: Hasher,
    /// How many bytes were passed on so far.
    position: u64,
    /// How many bytes at the start of the current answer were passed on before and must be skipped.
    skip: u64,
    /// Whether the source can start in the middle of a blob.
    has_ranges: bool,
    response: Option<Response>,
}

impl Transfer {
    /// Prepares a download that tries the mirrors in their order, and then the registry itself.
    pub(crate) fn new(
        descriptor: Descriptor,
        mirrors: impl Iterator<Item = RemoteRepository>,
        origin: RemoteRepository,
        retries: Arc<AtomicU32>,
    ) -> Self {
        let mut all: Vec<RemoteRepository> = mirrors.chain([origin.clone()]).collect();
        all.reverse();
        let mut others = all.clone();
        let current = others.pop().unwrap_or(origin);
        Self {
            retry_policy: current.remote.retry_policy(),
            hasher: Hasher::like(&descriptor.digest),
            descriptor,
            current,
            others,
            all,
            stalled_since: None,
            retries,
            position: 0,
            skip: 0,
            has_ranges: true,
            response: None,
        }
    }

    /// The next piece of content. None at the end, after digest and size were found correct.
    pub(crate) async fn next(&mut self) -> Result<Option<Bytes>, Error> {
        loop {
            match self.step().await {
                Ok(Some(bytes)) if bytes.is_empty() => {}
                Ok(Some(bytes)) => return Ok(Some(bytes)),
                Ok(None) => return self.check().map(|()| None),
                Err(failed) => self.recover(failed).await?,
            }
        }
    }

    async fn step(&mut self) -> Result<Option<Bytes>, FailedAttempt> {
        let is_complete = self.position == self.descriptor.size;
        let response = match &mut self.response {
            Some(response) => response,
            None if is_complete && self.position > 0 => return Ok(None),
            None => {
                let response = self.open().await?;
                self.response.insert(response)
            }
        };
        match chunk(&self.current.remote.address.name, response).await {
            Ok(Some(bytes)) => Ok(Some(self.take(bytes)?)),
            Ok(None) if is_complete => Ok(None),
            // Either the blob is shorter than expected or the connection was lost. Only another attempt shows
            // which.
            Ok(None) => {
                Err(FailedAttempt::new(self.current.wrong_size(&self.descriptor, self.position), Retry::Some))
            }
            Err(_) if is_complete => Ok(None),
            Err(failed) => Err(failed),
        }
    }

    fn take(&mut self, mut bytes: Bytes) -> Result<Bytes, Error> {
        let known = self.skip.min(bytes.len() as u64);
        self.skip -= known;
        let bytes = bytes.split_off(usize::try_from(known).unwrap_or(bytes.len()));
        let position = self.position + bytes.len() as u64;
        if position > self.descriptor.size {
            return Err(self.current.wrong_size(&self.descriptor, position));
        }
        if !bytes.is_empty() {
            // Data arrived, so the registry is reachable: start counting failures again.
            self.retry_policy = self.current.remote.retry_policy();
            self.stalled_since = None;
        }
        self.hasher.update(&bytes);
        self.position = position;
        Ok(bytes)
    }

    /// Requests the missing content and checks where the answer starts.
    async fn open(&mut self) -> Result<Response, FailedAttempt> {
        let mut ask = self.current.ask_blob(Method::GET, &self.descriptor.digest)?;
        if self.position > 0 && self.has_ranges {
            ask = ask.header(RANGE, &format!("bytes={}-", self.position));
        }
        let response = match self.current.remote.send(&ask).await {
            Err(FailedAttempt { error: Error::Refused { status: 416, .. }, .. }) if self.has_ranges => {
                self.has_ranges = false;
                return Err(FailedAttempt::new(
                    self.current.wrong_size(&self.descriptor, self.position),
                    Retry::Some,
                ));
            }
            sent => sent?,
        };
        let (start, total) = match response.status() {
            StatusCode::PARTIAL_CONTENT => range(&response),
            _ => (Some(0), response.content_length()),
        };
        if let Some(total) = total.filter(|total| *total != self.descriptor.size) {
            return Err(self.current.wrong_size(&self.descriptor, total).into());
        }
        match start.and_then(|start| self.position.checked_sub(start)) {
            Some(skip) => self.skip = skip,
            None => {
                // The answer starts too late or does not say where it starts.
                self.has_ranges = false;
                let registry = self.current.remote.address.name.clone();
                let (what, reason) = (ask.what, "it contains a different part than requested".into());
                return Err(FailedAttempt::new(Error::Malformed { registry, what, reason }, Retry::Some));
            }
        }
        Ok(response)
    }

    /// After a failure: waits before the next attempt, or switches to the next source.
    async fn recover(&mut self, failed: FailedAttempt) -> Result<(), Error> {
        self.response = None;
        let stalled_since = *self.stalled_since.get_or_insert_with(Instant::now);
        if let Some(wait) = self.retry_policy.wait(&failed) {
            self.retries.fetch_add(1, Ordering::Relaxed);
            tokio::time::sleep(wait).await;
            return Ok(());
        }
        if self.others.is_empty() && self.may_return(&failed.error, stalled_since) {
            tokio::time::sleep(ROUND_WAIT).await;
            self.others.clone_from(&self.all);
        }
        let Some(next) = self.others.pop() else { return Err(failed.error) };
        if matches!(failed.error, Error::Unreachable { .. }) {
            self.current.remote.rest(REST);
        }
        self.retry_policy = next.remote.retry_policy();
        self.current = next;
        self.has_ranges = true;
        Ok(())
    }

    /// Whether to wait for a source that answered before, such as a mirror that restarts while the registry
    /// itself cannot be reached.
    fn may_return(&self, error: &Error, stalled_since: Instant) -> bool {
        let absence = self.all.iter().map(|current| current.remote.absence()).max().unwrap_or_default();
        // If a source was reached and refused the request, that is final.
        let is_away = matches!(error, Error::Unreachable { .. }) || self.current.remote.absence().is_zero();
        is_away && self.all.len() > 1 && stalled_since.elapsed() < absence
    }

    fn check(&self) -> Result<(), Error> {
        let actual = self.hasher.clone().digest();
        if actual == self.descriptor.digest {
            return Ok(());
        }
        // The next attempt should use another source.
        self.current.remote.rest(LONG_REST);
        Err(Error::WrongDigest { what: self.current.blob_name(&self.descriptor.digest), actual })
    }
}

/// The start of the part and the total length, from a header such as `Content-Range: bytes 5-9/10`.
fn range(response: &Response) -> (Option<u64>, Option<u64>) {
    let text =
        response.headers().get(CONTENT_RANGE).and_then(|value| value.to_str().ok()).unwrap_or_default();
    let (part, total) = text.trim().trim_start_matches("bytes").trim().split_once('/').unwrap_or_default();
    (part.split('-').next().and_then(|start| start.trim().parse().ok()), total.trim().parse().ok())
}
