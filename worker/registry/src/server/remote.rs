//! Sends requests to one registry or mirror, with logins and retries.

use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use reqwest::header::{AUTHORIZATION, HeaderValue};
use reqwest::{Response, StatusCode};
use tokio::sync::Mutex;

use super::address::Address;
use super::answer::{Answer, body};
use super::failed::FailedAttempt;
use super::insecure::Insecure;
use super::refusal::refusal;
use super::registry_request::{Payload, RegistryRequest, Target};
use super::retry_policy::RetryPolicy;
use super::transport::Transport;
use crate::access::{Authority, Challenge};
use crate::{Connection, Error};

/// How often a request is repeated with a new token. A token may expire right after it was issued.
const TOKENS_TRIED: u32 = 2;

/// How long a registry may be unreachable during a small request.
const BRIEF_ABSENCE: Duration = Duration::from_secs(5);

/// One registry or mirror, with its connections and tokens.
#[derive(Debug)]
pub(crate) struct Remote {
    pub(crate) address: Address,
    insecure: Insecure,
    certificates: Vec<PathBuf>,
    absence: Duration,
    transport: Mutex<Option<Transport>>,
    authority: Authority,
    has_answered: AtomicBool,
    /// Until when this mirror is skipped.
    rests_until: parking_lot::Mutex<Option<Instant>>,
}

impl Remote {
    pub(crate) fn new(
        address: Address,
        insecure: Insecure,
        certificates: Vec<PathBuf>,
        absence: Duration,
    ) -> Self {
        Self {
            address,
            insecure,
            certificates,
            absence,
            transport: Mutex::default(),
            authority: Authority::default(),
            has_answered: AtomicBool::new(false),
            rests_until: parking_lot::Mutex::default(),
        }
    }

    /// How long to retry requests, depending on what is known about the registry.
    pub(crate) fn retry_policy(&self) -> RetryPolicy {
        if self.address.fixed {
            return RetryPolicy::short();
        }
        RetryPolicy::new(self.absence())
    }

    /// How long the registry may be unreachable. Zero if it has never answered.
    pub(crate) fn absence(&self) -> Duration {
        if self.has_answered.load(Ordering::Relaxed) { self.absence } else { Duration::ZERO }
    }

    /// Skips this mirror for a while.
    pub(crate) fn rest(&self, time: Duration) {
        *self.rests_until.lock() = Some(Instant::now() + time);
    }

    pub(crate) fn is_resting(&self) -> bool {
        self.rests_until.lock().is_some_and(|until| until > Instant::now())
    }

    /// Sends a request, with retries, and reads the complete answer of at most `limit` bytes.
    pub(crate) async fn fetch(&self, ask: &RegistryRequest, limit: u64) -> Result<Answer, Error> {
        // Nothing has been transferred yet and often a user is waiting, so report a failure soon.
        let mut retry_policy = if self.address.fixed {
            RetryPolicy::short()
        } else {
            RetryPolicy::new(self.absence().min(BRIEF_ABSENCE))
        };
        loop {
            match self.fetch_once(ask, limit).await {
                Ok(answer) => return Ok(answer),
                Err(failed) => match retry_policy.wait(&failed) {
                    Some(wait) => tokio::time::sleep(wait).await,
                    None => return Err(failed.error),
                },
            }
        }
    }

    async fn fetch_once(&self, ask: &RegistryRequest, limit: u64) -> Result<Answer, FailedAttempt> {
        let transport = self.transport().await?;
        let response = self.send(ask).await?;
        let (status, url, headers) = (response.status(), response.url().clone(), response.headers().clone());
        let lost_encryption =
            transport.base.scheme() == "https" && !transport.insecure && url.scheme() != "https";
        let bytes = body(&transport.name, response, &ask.what, limit).await?;
        Ok(Answer { status, url, lost_encryption, headers, bytes })
    }

    /// Sends a request once, with the credentials that the registry wants. Returns when a successful answer
    /// begins.
    pub(crate) async fn send(&self, ask: &RegistryRequest) -> Result<Response, FailedAttempt> {
        let sent = Box::pin(self.send_with_or_without_login(ask)).await;
        match &sent {
            Ok(_) => self.has_answered.store(true, Ordering::Relaxed),
            Err(failed) => self.forget_after(&failed.error).await,
        }
        sent
    }

    /// Registries refuse an expired login even for a public image, so a refusal is followed by an anonymous try.
    async fn send_with_or_without_login(&self, ask: &RegistryRequest) -> Result<Response, FailedAttempt> {
        let Some(anonymous) = ask.anonymous() else { return self.send_with_token(ask).await };
        // A wrong password for each layer could get the account locked.
        if ask.login.is_refused() {
            return self.send_with_token(&anonymous).await;
        }
        let refusal = match self.send_with_token(ask).await {
            Err(failed) if refuses_login(&failed.error) => failed,
            sent => return sent,
        };
        let response = self.send_with_token(&anonymous).await.map_err(|_| refusal)?;
        ask.login.note_refused();
        Ok(response)
    }

    async fn send_with_token(&self, ask: &RegistryRequest) -> Result<Response, FailedAttempt> {
        let transport = self.transport().await?;
        let mut header = self.authority.header(&transport, ask).await?;
        for tried in 0..=TOKENS_TRIED {
            let response = attempt(&transport, ask, header.as_ref()).await?;
            // A challenge names the server that gets the password, so one from behind a redirect does not count.
            let challenge = Challenge::of(response.headers()).filter(|_| transport.is_own(response.url()));
            let (StatusCode::UNAUTHORIZED, Some(challenge)) = (response.status(), challenge) else {
                return accepted(&transport, ask, response).await;
            };
            let has_token = matches!(challenge, Challenge::Bearer { .. });
            let other = self.authority.answer(&transport, ask, challenge, header.as_ref()).await?;
            if other.is_none() || tried == TOKENS_TRIED {
                let failed = refusal(&transport.name, &ask.what, response).await;
                return Err(if has_token { denied(failed) } else { failed });
            }
            header = other;
        }
        Err(Error::Denied { what: ask.what.clone(), reason: "no token is accepted".into() }.into())
    }

    /// The connection settings for the registry. They are determined at the first use.
    pub(crate) async fn transport(&self) -> Result<Transport, FailedAttempt> {
        let mut transport = self.transport.lock().await;
        if let Some(transport) = &*transport {
            return Ok(transport.clone());
        }
        let opened = Transport::open(&self.address, &self.insecure, &self.certificates).await?;
        *transport = Some(opened.clone());
        Ok(opened)
    }

    /// Discards the connection settings after certain failures. After an untrusted certificate the next
    /// attempt reads the certificate files again. An insecure registry may return with another scheme. But a
    /// registry that used HTTPS never falls back to HTTP because it is unreachable.
    pub(crate) async fn forget_after(&self, error: &Error) {
        let mut transport = self.transport.lock().await;
        let is_plain = transport.as_ref().is_some_and(|transport| transport.base.scheme() == "http");
        let is_insecure = transport.as_ref().is_some_and(|transport| transport.insecure);
        let is_outdated = match error {
            Error::Certificate { .. } | Error::Unreachable { reason: Connection::NotTls, .. } => true,
            // It may have left the insecure ranges.
            Error::Unreachable { reason: Connection::NoSuchHost, .. } if is_insecure => true,
            Error::Unreachable { .. } => is_plain,
            _ => false,
        };
        if is_outdated {
            *transport = None;
        }
    }
}

async fn attempt(
    transport: &Transport,
    ask: &RegistryRequest,
    header: Option<&HeaderValue>,
) -> Result<Response, FailedAttempt> {
    let malformed = |reason: String| Error::Malformed {
        registry: transport.name.clone(),
        what: ask.what.clone(),
        reason,
    };
    let url = match &ask.target {
        Target::Path(path) => transport.base.join(path).map_err(|error| malformed(error.to_string()))?,
        Target::Url(url) => url.clone(),
    };
    let is_own = transport.is_own(&url);
    let mut request = transport.client.request(ask.method.clone(), url).headers(ask.headers.clone());
    if let Some(header) = header.filter(|_| is_own) {
        request = request.header(AUTHORIZATION, header);
    }
    if let Some((body, headers)) = ask.payload.body().await? {
        request = request.headers(headers).body(body);
    }
    if matches!(ask.payload, Payload::File { .. }) {
        // The caller watches the progress of the file and sets the time limit.
        return request.send().await.map_err(|error| FailedAttempt::of(&transport.name, error));
    }
    transport.send(request).await
}

async fn accepted(
    transport: &Transport,
    ask: &RegistryRequest,
    response: Response,
) -> Result<Response, FailedAttempt> {
    if response.status().is_success() {
        return Ok(response);
    }
    Err(refusal(&transport.name, &ask.what, response).await)
}

/// OAuth answers an expired refresh token with 400 (RFC 6749, section 5.2).
fn refuses_login(error: &Error) -> bool {
    matches!(error, Error::Unauthorized { .. } | Error::Denied { .. } | Error::Refused { status: 400, .. })
}

/// The registry gave a token, but it does not permit the request. Another login may help.
fn denied(failed: FailedAttempt) -> FailedAttempt {
    match failed.error {
        Error::Unauthorized { what, reason, .. } => Error::Denied { what, reason }.into(),
        error => FailedAttempt { error, ..failed },
    }
}
