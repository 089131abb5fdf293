//! The HTTP client and base URL for one registry.

use std::path::PathBuf;
use std::time::Duration;

use reqwest::redirect::Policy;
use reqwest::{Client, RequestBuilder, Response, Url};
use rustls::ClientConfig;

use super::address::{Address, host_and_port};
use super::certificates::Certificates;
use super::failed::FailedAttempt;
use super::insecure::Insecure;
use super::resolver::Resolver;
use super::tls;
use crate::Error;

/// Time limit for opening a connection.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
/// How long to wait for the next data from a registry.
pub(crate) const SILENCE: Duration = Duration::from_secs(30);
/// The maximum number of redirects for a request.
const HOPS: usize = 10;

/// How to reach one registry.
#[derive(Clone, Debug)]
pub(crate) struct Transport {
    /// The registry's name, for messages.
    pub(crate) name: String,
    pub(crate) client: Client,
    /// The base URL, which ends with `/v2/`.
    pub(crate) base: Url,
    /// Whether the registry may use an invalid certificate or plain HTTP.
    pub(crate) insecure: bool,
}

impl Transport {
    /// Reads the registry's certificates. For an insecure registry, also finds out whether it uses HTTPS.
    pub(crate) async fn open(
        address: &Address,
        insecure: &Insecure,
        dirs: &[PathBuf],
    ) -> Result<Self, FailedAttempt> {
        let name = address.name.clone();
        let Some(base) = address.base.clone() else {
            return Err(Error::Name { what: "registry", value: name }.into());
        };
        let (is_own, ranges) = (insecure.is_own(&base), insecure.addresses(&base).await);
        let insecure = ranges.is_some();
        let resolver = Resolver { registry: base.host_str().unwrap_or_default().to_owned(), ranges };
        let tls = tls(&name, &base, insecure, dirs.to_owned()).await?;
        let client = client(tls, resolver, is_own).map_err(|error| setup(&name, &error))?;
        let transport = Self { name, client, base, insecure };
        if address.fixed || !insecure { Ok(transport) } else { transport.with_found_scheme().await }
    }

    async fn with_found_scheme(self) -> Result<Self, FailedAttempt> {
        if self.send(self.client.get(self.base.clone())).await.is_ok() {
            return Ok(self);
        }
        let plain = format!("http{}", self.base.as_str().trim_start_matches("https"));
        let wrong = |error: &dyn std::fmt::Display| Error::Malformed {
            registry: self.name.clone(),
            what: "its version".into(),
            reason: error.to_string(),
        };
        let base = Url::parse(&plain).map_err(|error| wrong(&error))?;
        self.send(self.client.get(base.clone())).await?;
        Ok(Self { base, ..self })
    }

    /// Sends a request with a small body and waits until the answer begins.
    pub(crate) async fn send(&self, request: RequestBuilder) -> Result<Response, FailedAttempt> {
        let response = tokio::time::timeout(SILENCE, request.send()).await;
        let response = response.map_err(|late| FailedAttempt::late(&self.name, late))?;
        response.map_err(|error| FailedAttempt::of(&self.name, error))
    }

    /// Whether a URL belongs to the registry itself, so that credentials may be sent there.
    pub(crate) fn is_own(&self, url: &Url) -> bool {
        url.origin() == self.base.origin()
    }
}

/// Reading the system's certificates can take a while, since they may be hundreds of small files.
async fn tls(name: &str, base: &Url, insecure: bool, dirs: Vec<PathBuf>) -> Result<ClientConfig, Error> {
    let names = [host_and_port(base), name.to_owned()];
    let made = tokio::task::spawn_blocking(move || {
        let certificates = Certificates::read(&dirs, &names)?;
        Ok::<_, Error>(tls::config(certificates, insecure))
    });
    made.await.map_err(|error| setup(name, &error))??.map_err(|error| setup(name, &error))
}

fn client(tls: ClientConfig, resolver: Resolver, is_own: bool) -> reqwest::Result<Client> {
    let builder = skep_http::client_builder(tls)
        .dns_resolver(resolver)
        .connect_timeout(CONNECT_TIMEOUT)
        // reqwest removes the credentials when a redirect leads to another host.
        .redirect(Policy::limited(HOPS))
        .referer(false);
    // A proxy cannot reach servers that listen only on this machine.
    let builder = if is_own { builder.no_proxy() } else { builder };
    builder.build()
}

fn setup(registry: &str, error: &dyn std::fmt::Display) -> Error {
    Error::Setup { registry: registry.to_owned(), reason: error.to_string() }
}
