//! Pushes blobs to a registry.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use reqwest::header::{CONTENT_TYPE, LOCATION};
use reqwest::{Method, Response, StatusCode, Url};

use crate::remote_repository::{Access, RemoteRepository, scope};
use crate::server::{FailedAttempt, Payload, RegistryRequest, Target};
use crate::{Descriptor, Error, names};

/// The size limit in bytes for answers whose body is not used.
const REST_LIMIT: u64 = 1 << 20;
/// How often the progress is reported.
const REPORT_PERIOD: Duration = Duration::from_millis(100);
/// How long an upload may make no progress. After the last byte, a registry may need minutes to move the blob
/// to its storage.
const LONGEST_PAUSE: Duration = Duration::from_secs(300);

impl RemoteRepository {
    /// Asks the registry to mount the blob from another repository. Returns whether it did.
    pub(crate) async fn mount_blob(&self, digest: &str, from: &str) -> Result<bool, Error> {
        names::check_digest(digest)?;
        names::check_path(from)?;
        let rest = format!("blobs/uploads/?mount={digest}&from={from}");
        let mut ask = self.ask(Method::POST, &rest, self.blob_name(digest), Access::Write)?;
        ask.scopes.push(scope(from, Access::Read));
        ask.payload = Payload::Bytes(bytes::Bytes::new());
        let answer = self.remote.fetch(&ask, REST_LIMIT).await?;
        if answer.status == StatusCode::CREATED {
            return Ok(true);
        }
        // The registry has started an upload instead. Cancel it, since it will not be continued.
        if let Ok(location) = self.location(&answer.url, answer.header("location"), &ask.what) {
            let end = RegistryRequest { method: Method::DELETE, target: Target::Url(location), ..ask };
            drop(self.remote.send(&end).await);
        }
        Ok(false)
    }

    /// Uploads a file as a blob. After an interruption the upload starts again from the beginning.
    pub(crate) async fn push_blob(
        &self,
        descriptor: &Descriptor,
        file: &Path,
        sent: &(dyn Fn(u64) + Send + Sync),
    ) -> Result<(), Error> {
        names::check_digest(&descriptor.digest)?;
        let metadata = tokio::fs::metadata(file).await;
        let size = metadata.map_err(|source| Error::File { path: file.to_owned(), source })?.len();
        if size != descriptor.size {
            return Err(self.wrong_size(descriptor, size));
        }
        let mut retry_policy = self.remote.retry_policy();
        let mut in_parts = false;
        loop {
            let failed = match self.push_once(descriptor, file, sent, in_parts).await {
                Ok(()) => return Ok(()),
                Err(failed) => failed,
            };
            if !in_parts && wants_parts(&failed.error) {
                in_parts = true;
                continue;
            }
            match retry_policy.wait(&failed) {
                Some(wait) => tokio::time::sleep(wait).await,
                None => return Err(failed.error),
            }
        }
    }

    /// Uploads the file once. The content is part of the request that ends the upload, or with `in_parts` of
    /// a separate request before it, as some registries require.
    async fn push_once(
        &self,
        descriptor: &Descriptor,
        file: &Path,
        sent: &(dyn Fn(u64) + Send + Sync),
        in_parts: bool,
    ) -> Result<(), FailedAttempt> {
        let what = self.blob_name(&descriptor.digest);
        let begin = self.ask(Method::POST, "blobs/uploads/", what.clone(), Access::Write)?;
        let begin = RegistryRequest { payload: Payload::Bytes(bytes::Bytes::new()), ..begin };
        let answer = self.remote.fetch(&begin, REST_LIMIT).await?;
        let mut location = self.location(&answer.url, answer.header("location"), &what)?;
        let counter = Arc::new(AtomicU64::new(0));
        let content =
            Payload::File { path: file.to_owned(), size: descriptor.size, sent: Arc::clone(&counter) };
        let begin = begin.header(CONTENT_TYPE, "application/octet-stream");
        let mut end = RegistryRequest { method: Method::PUT, payload: content, ..begin };
        if in_parts {
            let part =
                RegistryRequest { method: Method::PATCH, target: Target::Url(location), ..end.clone() };
            let response = self.watched(&part, &counter, sent).await?;
            let next = response.headers().get(LOCATION).and_then(|value| value.to_str().ok());
            location = self.location(response.url(), next, &what)?;
            end.payload = Payload::Bytes(bytes::Bytes::new());
        }
        // Keep the existing query of the URL: the registry needs it to find the upload.
        location.query_pairs_mut().append_pair("digest", &descriptor.digest);
        end.target = Target::Url(location);
        self.watched(&end, &counter, sent).await?;
        sent(descriptor.size);
        Ok(())
    }

    /// Sends a file, reports the progress, and gives up if there is none for too long.
    async fn watched(
        &self,
        ask: &RegistryRequest,
        counter: &AtomicU64,
        sent: &(dyn Fn(u64) + Send + Sync),
    ) -> Result<Response, FailedAttempt> {
        let mut sending = Box::pin(self.remote.send(ask));
        let (mut before, mut moved) = (0, Instant::now());
        loop {
            match tokio::time::timeout(REPORT_PERIOD, &mut sending).await {
                Ok(response) => return response,
                Err(late) if moved.elapsed() > LONGEST_PAUSE => {
                    return Err(FailedAttempt::late(&self.remote.address.name, late));
                }
                Err(_) => {}
            }
            let now = counter.load(Ordering::Relaxed);
            if now != before {
                (before, moved) = (now, Instant::now());
                sent(now);
            }
        }
    }

    /// The URL where the upload continues. The registry may send it relative to the previous URL.
    fn location(&self, from: &Url, location: Option<&str>, what: &str) -> Result<Url, Error> {
        let malformed = |reason: &str| Error::Malformed {
            registry: self.remote.address.name.clone(),
            what: what.to_owned(),
            reason: reason.to_owned(),
        };
        let location = location.ok_or_else(|| malformed("it does not say where to send the content"))?;
        let mut url = from.join(location).map_err(|error| malformed(&error.to_string()))?;
        // A registry behind a proxy often does not know that its clients use HTTPS.
        if from.scheme() == "https" && url.scheme() == "http" && url.host_str() == from.host_str() {
            let _ = url.set_scheme("https");
        }
        Ok(url)
    }
}

/// Whether the registry may have refused the request only because its content came with the last request.
fn wants_parts(error: &Error) -> bool {
    match error {
        Error::Refused { status: 400, code, .. } => code != "DIGEST_INVALID" && code != "SIZE_INVALID",
        Error::Refused { status, .. } => matches!(status, 405 | 411 | 415 | 416 | 501),
        _ => false,
    }
}
