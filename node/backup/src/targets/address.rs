//! A target as users write it down, and the HTTP client that reaches it.

use std::time::Duration;

use reqwest::Client;
use reqwest::redirect::Policy;
use skep_http::{client_builder, system_roots, tls_trusting};
use tokio::runtime::Handle;

use crate::{Credentials, Error, Location, Result, Target};

const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);

/// Where a target is, with its credentials. What does not apply is empty.
#[derive(Clone, Default)]
pub struct Address {
    pub url: String,
    pub region: String,
    pub access_key: String,
    pub secret_key: String,
    pub session_token: String,
}

impl Address {
    /// # Errors
    /// If the URL is not valid.
    pub fn location(&self) -> Result<Location> {
        Location::parse(&self.url, Some(self.region.as_str()).filter(|region| !region.is_empty()))
    }

    /// # Errors
    /// If the URL or the credentials are not valid. The target itself is not tried.
    pub fn credentials(&self) -> Result<Option<Credentials>> {
        let Self { access_key, secret_key, session_token, .. } = self.clone();
        match (self.location()?, access_key.is_empty(), secret_key.is_empty()) {
            (Location::S3 { .. }, false, false) => {
                Ok(Some(Credentials { access_key, secret_key, session_token }))
            }
            (Location::Directory(_), true, true) => Ok(None),
            (Location::S3 { .. }, ..) => {
                Err(Error::Invalid("a bucket needs an access key and a secret key".into()))
            }
            (Location::Directory(_), ..) => Err(Error::Invalid("a directory takes no credentials".into())),
        }
    }

    /// # Errors
    /// The same.
    pub fn connect(&self, runtime: Handle) -> Result<Target> {
        let location = self.location()?;
        let client = http_client(&location)?;
        Ok(Target::new(location, self.credentials()?, runtime, client))
    }
}

impl std::fmt::Debug for Address {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_struct("Address").field("url", &self.url).finish_non_exhaustive()
    }
}

/// A client that trusts the host's certificate authorities. It follows no redirect, because signatures are for one host.
///
/// # Errors
/// If TLS cannot be set up.
pub fn http_client(location: &Location) -> Result<Client> {
    let has_tls = matches!(location, Location::S3 { endpoint, .. } if endpoint.starts_with("https:"));
    let roots = if has_tls { system_roots() } else { Vec::new() };
    let tls = tls_trusting(roots).map_err(Error::other)?;
    client_builder(tls)
        .connect_timeout(CONNECT_TIMEOUT)
        .redirect(Policy::none())
        .build()
        .map_err(Error::other)
}
