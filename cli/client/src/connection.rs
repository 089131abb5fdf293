//! The HTTP client for the daemon: plain calls, streams, uploads and upgraded connections.

use std::io::{ErrorKind, Write};
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use bytes::Bytes;
use http::{Method, Request, Response, StatusCode, header};
use http_body_util::BodyExt;
use hyper::body::Incoming;
use hyper::upgrade::Upgraded;
use hyper_util::rt::TokioIo;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use skep_rest::{API_VERSION, AuthConfig, CONSENT_HEADER, DEFAULT_HOST, ErrorCode, ErrorMessage};

use crate::body::{Body, body_of};
use crate::connections::{Connections, SendError, cause};
use crate::consent::Consents;
use crate::contexts::ChosenBy;
use crate::endpoint::Endpoint;
use crate::failure::Failure;
use crate::logs::LogReader;
use crate::remembered::RememberedAnswers;
use crate::ssh_managers::SshManagers;
use crate::tls_material::TlsMaterial;

/// Client of one daemon.
#[derive(Clone, Debug)]
pub struct Client {
    host: String,
    pub(crate) connections: Connections,
    pub(crate) ssh_managers: Option<Arc<SshManagers>>,
    pub(crate) chosen_by: ChosenBy,
    pub(crate) accepts_any_version: bool,
    pub(crate) consents: Consents,
    debug: bool,
    /// The registry login sent with every call, as an `X-Registry-Auth` header value.
    login: Option<String>,
    /// The secrets for a build, as the value of a header.
    secrets: Option<String>,
    /// The same for its logins.
    logins: Option<String>,
    /// Gets the warning of an answer that may be stale. Without it, a manager that has no quorum refuses reads.
    on_stale: Option<fn(&str)>,
    /// Whether a change may have been made that the command has not seen the end of.
    pub(crate) is_in_doubt: Arc<AtomicBool>,
    pub(crate) remembered: Option<Arc<RememberedAnswers>>,
}

impl Client {
    /// A client for the daemon at this address, without certificates.
    pub fn new(host: Option<&str>, debug: bool) -> Result<Self, Failure> {
        Self::with_tls(host, &TlsMaterial::default(), debug)
    }

    /// A client for the daemon at this address; uses the default socket if there is none. `tcp://` addresses need
    /// certificates.
    pub fn with_tls(host: Option<&str>, tls: &TlsMaterial, debug: bool) -> Result<Self, Failure> {
        let host = host.filter(|host| !host.is_empty()).unwrap_or(DEFAULT_HOST);
        Ok(Self::of(host.to_owned(), Endpoint::parse(host, tls)?, debug))
    }

    pub(crate) fn of(host: String, endpoint: Endpoint, debug: bool) -> Self {
        Self {
            host,
            connections: Connections::new(endpoint),
            ssh_managers: None,
            chosen_by: ChosenBy::Address,
            accepts_any_version: false,
            consents: Consents::default(),
            debug,
            login: None,
            secrets: None,
            logins: None,
            on_stale: None,
            is_in_doubt: Arc::default(),
            remembered: None,
        }
    }

    /// The same client without questions for passwords: it fails where one would be needed.
    #[must_use]
    pub fn without_questions(mut self) -> Self {
        self.connections.endpoint = self.connections.endpoint.without_questions();
        self
    }

    /// The same client for a command that only shows things: a manager without a quorum answers it from its own state.
    #[must_use]
    pub fn with_stale_reads(self, warn: fn(&str)) -> Self {
        Self { on_stale: Some(warn), ..self }
    }

    /// A copy of this client that sends a registry login with every call.
    #[must_use]
    pub fn with_login(&self, login: &AuthConfig) -> Self {
        Self { login: Some(login.to_header()), ..self.clone() }
    }

    /// A copy of this client that sends secrets and logins for a build.
    #[must_use]
    pub fn with_build_keys(&self, secrets: Option<String>, logins: Option<String>) -> Self {
        Self { secrets, logins, ..self.clone() }
    }

    pub fn host(&self) -> &str {
        &self.host
    }

    pub fn chosen_by(&self) -> &ChosenBy {
        &self.chosen_by
    }

    /// Whether the daemon is reached through a socket of this host.
    pub fn is_local(&self) -> bool {
        self.connections.endpoint.is_local()
    }

    /// Succeeds if a daemon answers.
    pub async fn ping(&self) -> Result<(), Failure> {
        self.call(Method::GET, "/_ping", Body::default(), None).await.map(drop)
    }

    pub async fn get<T: DeserializeOwned>(&self, path: &str) -> Result<T, Failure> {
        self.decoded(path, &self.fetch(path).await?)
    }

    pub async fn post<T: DeserializeOwned>(&self, path: &str, body: &impl Serialize) -> Result<T, Failure> {
        self.decoded(path, &self.json(Method::POST, path, Some(encoded(body)?)).await?)
    }

    pub async fn put<T: DeserializeOwned>(&self, path: &str, body: &impl Serialize) -> Result<T, Failure> {
        self.decoded(path, &self.json(Method::PUT, path, Some(encoded(body)?)).await?)
    }

    pub async fn delete<T: DeserializeOwned>(&self, path: &str) -> Result<T, Failure> {
        self.decoded(path, &self.json(Method::DELETE, path, None).await?)
    }

    /// Sends a GET and returns the response body as a stream.
    pub async fn stream(&self, path: &str) -> Result<Incoming, Failure> {
        Ok(self.call(Method::GET, &versioned(path), Body::default(), None).await?.into_body())
    }

    /// Opens a log. The response's content type says whether the log is framed.
    pub async fn log(&self, path: &str) -> Result<LogReader, Failure> {
        let path = versioned(path);
        Ok(LogReader::of(self.again(|| self.call(Method::GET, &path, Body::default(), None)).await?))
    }

    /// Sends a POST and returns the response body as a stream.
    pub async fn begin(&self, path: &str) -> Result<Incoming, Failure> {
        Ok(self.call(Method::POST, &versioned(path), Body::default(), None).await?.into_body())
    }

    /// Sends a POST and upgrades its connection to a raw byte stream in both directions.
    pub async fn take_over(&self, path: &str) -> Result<TokioIo<Upgraded>, Failure> {
        self.upgraded(path, Body::default()).await
    }

    /// Like `take_over`, with a JSON body.
    pub async fn take_over_with(
        &self,
        path: &str,
        body: &impl Serialize,
    ) -> Result<TokioIo<Upgraded>, Failure> {
        self.upgraded(path, body_of(encoded(body)?)).await
    }

    async fn upgraded(&self, path: &str, body: Body) -> Result<TokioIo<Upgraded>, Failure> {
        let path = versioned(path);
        let failed = |error: &dyn std::fmt::Display| Failure::operation(format!("POST {path}"), error);
        // Not a used one: it is never free for others again.
        let opened = Box::pin(self.route(&Method::POST, &path).await?.open()).await;
        let mut sender = opened.map_err(|error| self.unanswered(error, &format!("POST {path}")))?;
        let request = request_to_daemon(&Method::POST, &path);
        let request = request.header(header::CONNECTION, "Upgrade").header(header::UPGRADE, "tcp");
        let request = request.header(header::CONTENT_TYPE, "application/json");
        let request = request.body(body).map_err(|error| failed(&error))?;
        let response = sender.send_request(request).await.map_err(|error| failed(&cause(&error)))?;
        if response.status() != StatusCode::SWITCHING_PROTOCOLS {
            return Err(refused(response).await);
        }
        Ok(TokioIo::new(hyper::upgrade::on(response).await.map_err(|error| failed(&error))?))
    }

    /// Sends a HEAD and returns the response, which has no body.
    pub async fn head(&self, path: &str) -> Result<Response<Incoming>, Failure> {
        self.call(Method::HEAD, &versioned(path), Body::default(), None).await
    }

    /// Sends a GET and returns the whole response, for its headers.
    pub async fn describe(&self, path: &str) -> Result<Response<Incoming>, Failure> {
        self.call(Method::GET, &versioned(path), Body::default(), None).await
    }

    /// Uploads a tar archive with a PUT.
    pub async fn put_archive(&self, path: &str, body: Body) -> Result<(), Failure> {
        self.call(Method::PUT, &versioned(path), body, Some("application/x-tar")).await.map(drop)
    }

    /// Uploads a tar archive. The returned body reports progress.
    pub async fn upload(&self, path: &str, body: Body) -> Result<Incoming, Failure> {
        let kind = Some("application/x-tar");
        Ok(self.call(Method::POST, &versioned(path), body, kind).await?.into_body())
    }

    async fn fetch(&self, path: &str) -> Result<Bytes, Failure> {
        if let Some(answer) = self.remembered.as_ref().and_then(|remembered| remembered.take(path)) {
            return answer;
        }
        let answer = self.again(|| self.json(Method::GET, path, None)).await?;
        if let Some(remembered) = &self.remembered {
            remembered.note(path, &answer);
        }
        Ok(answer)
    }

    /// Makes a call, and makes it again if the user gives the consents that it has lacked.
    async fn json(&self, method: Method, path: &str, body: Option<Bytes>) -> Result<Bytes, Failure> {
        let mut consenting = None;
        loop {
            let client = consenting.as_deref().unwrap_or(self);
            let outcome = client.json_once(method.clone(), path, body.clone()).await;
            let Err(Failure::NeedsConsent { findings, .. }) = &outcome else { return outcome };
            let Some(next) = client.consenting_to(findings) else { return outcome };
            consenting = Some(Box::new(next));
        }
    }

    async fn json_once(&self, method: Method, path: &str, body: Option<Bytes>) -> Result<Bytes, Failure> {
        let kind = body.as_ref().map(|_| "application/json");
        let body = body.map(body_of).unwrap_or_default();
        let response = self.call(method.clone(), &versioned(path), body, kind).await?;
        let cut_off = |error: hyper::Error| match self.can_fail_over() {
            true => self.unanswered(SendError::Broken(error.to_string()), &format!("{method} {path}")),
            false => self.broken(path, error),
        };
        let body = response.into_body().collect().await.inspect_err(|_| self.lost_answer(&method, path));
        Ok(body.map_err(cut_off)?.to_bytes())
    }

    fn decoded<T: DeserializeOwned>(&self, path: &str, bytes: &[u8]) -> Result<T, Failure> {
        let text: &[u8] = if bytes.is_empty() { b"null" } else { bytes };
        serde_json::from_slice(text).map_err(|error| self.broken(path, error))
    }

    fn broken(&self, path: &str, reason: impl std::fmt::Display) -> Failure {
        Failure::operation(format!("the daemon's answer to {path} cannot be read"), reason)
    }

    async fn call(
        &self,
        method: Method,
        path: &str,
        body: Body,
        kind: Option<&str>,
    ) -> Result<Response<Incoming>, Failure> {
        if let Some(hidden) = self.hides(&method, path).await {
            return Err(hidden);
        }
        if method != Method::GET {
            self.forget();
        }
        let doing = || format!("{method} {path}");
        let mut request = request_to_daemon(&method, path);
        if let Some(kind) = kind {
            request = request.header(header::CONTENT_TYPE, kind);
        }
        if self.on_stale.is_none() {
            request = request.header(header::CACHE_CONTROL, "no-cache");
        }
        if !self.consents.given.is_empty() && !method.is_safe() {
            request = request.header(CONSENT_HEADER, self.consents.given.join(","));
        }
        if let Some(login) = &self.login {
            request = request.header("X-Registry-Auth", login);
        }
        if let Some(logins) = &self.logins {
            request = request.header("X-Registry-Config", logins);
        }
        if let Some(secrets) = &self.secrets {
            request = request.header("X-Skep-Build-Secrets", secrets);
        }
        let request = request.body(body).map_err(|error| Failure::operation(doing(), error))?;
        // Boxed, because every command holds this future.
        let answer = Box::pin(self.route(&method, path).await?.send(request)).await;
        if matches!(&answer, Err(SendError::Broken(_))) {
            self.lost_answer(&method, path);
        }
        let response = answer.map_err(|error| self.unanswered(error, &doing()))?;
        self.check_version(response.headers())?;
        if self.debug {
            let _ = writeln!(std::io::stderr(), "{method} {path}: {}", response.status());
        }
        if let Some((warn, text)) = self.on_stale.zip(staleness(&response)) {
            warn(&text);
        }
        if response.status().is_success() || response.status() == StatusCode::NOT_MODIFIED {
            if let Some(managers) = &self.ssh_managers {
                managers.note_success(&method, path);
            }
            return Ok(response);
        }
        let failure = refused(response).await;
        if failure.code() == Some(ErrorCode::OutcomeUnknown) {
            self.lost_answer(&method, path);
        }
        Err(failure)
    }

    /// Where this call may be sent.
    async fn route(&self, method: &Method, path: &str) -> Result<&Connections, Failure> {
        let connections = match &self.ssh_managers {
            Some(managers) => Box::pin(managers.route(method, path)).await?,
            None => &self.connections,
        };
        Box::pin(self.check_version_before(method, path, connections)).await?;
        Ok(connections)
    }

    pub(crate) fn unanswered(&self, error: SendError, doing: &str) -> Failure {
        if let Some(managers) = &self.ssh_managers {
            managers.note_failed_call();
        }
        let host = self.host_in_use().to_owned();
        let is_local = self.is_local();
        match error {
            SendError::Unreachable(error) if is_local => match error.kind() {
                ErrorKind::NotFound | ErrorKind::ConnectionRefused => Failure::NotRunning { host },
                ErrorKind::PermissionDenied => Failure::Denied { host },
                _ => Failure::operation(format!("cannot connect to the Skep daemon at {host}"), error),
            },
            SendError::Unreachable(error) if self.is_swarm() => match error.kind() {
                ErrorKind::PermissionDenied => Failure::daemon(401, error.to_string()),
                _ => Failure::operation("cannot reach the swarm", error),
            },
            SendError::Broken(reason) | SendError::TlsAlert(reason)
                if self.is_swarm() && !doing.starts_with("GET ") =>
            {
                Failure::Unreachable {
                    host: self.manager(),
                    reason: format!("{reason}. The request may or may not have been carried out"),
                }
            }
            SendError::Broken(reason) if is_local => Failure::operation(doing, reason),
            // TLS checks the client's certificate only after the client has sent its request.
            SendError::TlsAlert(reason) => Failure::operation(
                format!("the daemon at {host} refuses your certificate: is it signed by the daemon's CA?"),
                reason,
            ),
            // What ssh says arrives in place of an answer.
            SendError::Broken(reason) => Failure::Unreachable { host, reason },
            SendError::Unreachable(error) => Failure::Unreachable { host, reason: error.to_string() },
        }
    }
}

/// Begins a request with the headers by which the daemon knows this client.
pub(crate) fn request_to_daemon(method: &Method, path: &str) -> http::request::Builder {
    let request = Request::builder().method(method).uri(path).header(header::HOST, "skep");
    request.header(header::USER_AGENT, concat!("Skep-Client/", env!("CARGO_PKG_VERSION")))
}

/// The text of the warning that an answer may be stale.
fn staleness(response: &Response<Incoming>) -> Option<String> {
    let mut warnings = response.headers().get_all(header::WARNING).iter();
    let quoted =
        warnings.find_map(|value| value.to_str().ok()?.strip_prefix("110 - \"")?.strip_suffix('"'))?;
    Some(quoted.replace("\\\"", "\""))
}

fn versioned(path: &str) -> String {
    format!("/v{API_VERSION}{path}")
}

fn encoded(body: &impl Serialize) -> Result<Bytes, Failure> {
    let bytes =
        serde_json::to_vec(body).map_err(|error| Failure::operation("cannot write the request", error))?;
    Ok(bytes.into())
}

async fn refused(response: Response<Incoming>) -> Failure {
    let status = response.status();
    let bytes = response.into_body().collect().await.map(|body| body.to_bytes()).unwrap_or_default();
    refusal(status, &bytes)
}

pub(crate) fn refusal(status: StatusCode, bytes: &[u8]) -> Failure {
    let error = serde_json::from_slice(bytes).unwrap_or_else(|_| {
        let message = if bytes.is_empty() {
            status.to_string()
        } else {
            String::from_utf8_lossy(bytes).trim().to_owned()
        };
        ErrorMessage { message, code: None, findings: Vec::new() }
    });
    if error.code == Some(ErrorCode::NeedsConsent) {
        return Failure::NeedsConsent { message: error.message, findings: error.findings };
    }
    Failure::Daemon { status: status.as_u16(), code: error.code_for(status.as_u16()), message: error.message }
}

/// For calls whose response body is empty or not needed.
pub type Nothing = Value;
