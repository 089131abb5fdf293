//! Downloads single files from web servers that are no registries, with the same proxy, certificates and retries.

use std::time::{Duration, SystemTime};

use bytes::Bytes;
use reqwest::header::{ETAG, HeaderMap, IF_NONE_MATCH, IF_RANGE, LAST_MODIFIED, RANGE};
use reqwest::{Response, StatusCode, Url};

use crate::server::{Address, FailedAttempt, Retry, RetryPolicy, Transport, chunk, refusal};
use crate::{Error, Registries};

/// A file that is being downloaded. After a lost connection it continues at the same position if the server can do that.
#[derive(Debug)]
pub struct Download {
    transport: Transport,
    url: Url,
    response: Response,
    retry_policy: RetryPolicy,
    received: u64,
    /// When the file was last changed, if the server says so.
    pub modified: Option<SystemTime>,
    /// The server's mark for this version of the file. With it [`Registries::download`] finds out whether the file has
    /// changed.
    pub etag: Option<String>,
}

impl Registries {
    /// Starts to download a file. Returns none if it is still the version with this `etag`.
    ///
    /// # Errors
    /// When the address is no URL of a web server, the server cannot be reached, or it refuses.
    pub async fn download(&self, url: &str, etag: Option<&str>) -> Result<Option<Download>, Error> {
        let wrong = || Error::Name { what: "address of a file", value: url.to_owned() };
        let url = Url::parse(url).map_err(|_| wrong())?;
        if !matches!(url.scheme(), "http" | "https") || !url.has_host() {
            return Err(wrong());
        }
        let mut retry_policy = RetryPolicy::new(Duration::ZERO);
        loop {
            let failed = match self.start(&url, etag).await {
                Ok(started) => return Ok(started),
                Err(failed) => failed,
            };
            match retry_policy.wait(&failed) {
                Some(wait) => tokio::time::sleep(wait).await,
                None => return Err(failed.error),
            }
        }
    }

    async fn start(&self, url: &Url, etag: Option<&str>) -> Result<Option<Download>, FailedAttempt> {
        let transport = self.transport(Address::of_file(url)).await?;
        let headers = etag.map(|etag| (IF_NONE_MATCH, etag));
        let response = get(&transport, url, headers.as_slice()).await?;
        if response.status() == StatusCode::NOT_MODIFIED {
            return Ok(None);
        }
        let headers = response.headers();
        Ok(Some(Download {
            modified: text(headers, LAST_MODIFIED).and_then(|time| httpdate::parse_http_date(time).ok()),
            etag: text(headers, ETAG).map(str::to_owned),
            url: url.clone(),
            retry_policy: RetryPolicy::new(Duration::ZERO),
            received: 0,
            transport,
            response,
        }))
    }
}

impl Download {
    /// The size of the file in bytes, if the server says it.
    pub fn size(&self) -> Option<u64> {
        self.response.content_length()
    }

    /// The next piece of the file; none at its end.
    ///
    /// # Errors
    /// When the connection is lost and the server cannot continue.
    pub async fn next(&mut self) -> Result<Option<Bytes>, Error> {
        loop {
            match chunk(&self.transport.name, &mut self.response).await {
                Ok(Some(bytes)) => {
                    self.received += bytes.len() as u64;
                    return Ok(Some(bytes));
                }
                Ok(None) => return Ok(None),
                Err(failed) => self.go_on(failed).await?,
            }
        }
    }

    /// Asks for the rest of the file.
    async fn go_on(&mut self, mut failed: FailedAttempt) -> Result<(), Error> {
        // Without a mark for the version, the rest could be that of another one. A weak mark does not tell enough.
        let etag = self.etag.clone().filter(|etag| !etag.starts_with("W/"));
        let Some(etag) = etag else { return Err(failed.error) };
        let range = format!("bytes={}-", self.received);
        loop {
            let Some(wait) = self.retry_policy.wait(&failed) else { return Err(failed.error) };
            tokio::time::sleep(wait).await;
            match get(&self.transport, &self.url, &[(RANGE, &range), (IF_RANGE, &etag)]).await {
                Ok(response) if response.status() == StatusCode::PARTIAL_CONTENT => {
                    self.response = response;
                    return Ok(());
                }
                Ok(_) => return Err(failed.error),
                Err(again) => failed = again,
            }
        }
    }
}

async fn get(
    transport: &Transport,
    url: &Url,
    headers: &[(reqwest::header::HeaderName, &str)],
) -> Result<Response, FailedAttempt> {
    let request = transport.client.get(url.clone());
    let request = headers.iter().fold(request, |request, (name, value)| request.header(name, *value));
    let response = transport.send(request).await?;
    if response.status().is_success() || response.status() == StatusCode::NOT_MODIFIED {
        return Ok(response);
    }
    let (status, registry) = (response.status(), transport.name.clone());
    let FailedAttempt { retry, retry_after, .. } = refusal(&registry, "", response).await;
    let reason = status.canonical_reason().unwrap_or("no reason given").to_lowercase();
    let what = shown(url);
    let error = Error::Refused { registry, what, status: status.as_u16(), code: String::new(), reason };
    Err(FailedAttempt { error, retry: if retry == Retry::Long { Retry::Some } else { retry }, retry_after })
}

fn text(headers: &HeaderMap, name: reqwest::header::HeaderName) -> Option<&str> {
    headers.get(name)?.to_str().ok()
}

/// The URL without what may be secret: a login or a signature.
fn shown(url: &Url) -> String {
    let mut url = url.clone();
    // Both fail only for URLs without a host.
    let _ = url.set_username("");
    let _ = url.set_password(None);
    url.set_query(None);
    url.set_fragment(None);
    url.to_string()
}
