//! Routes: the URLs under which the proxy of every node offers a service, and canaries.

use std::net::IpAddr;
use std::time::Duration;

use crate::{Labels, SecretReference};

/// Requests for a host name and a path.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct Route {
    /// In lower case. It may begin with `*.`, which stands for one label.
    pub host: String,
    /// A prefix of whole segments, without a slash at its end; empty for all paths.
    pub path: String,
    /// True if it is served without TLS.
    pub plain: bool,
    /// The port of the tasks; 0 for the one that their node finds.
    pub port: u16,
    /// Removes `path` from requests.
    pub strip: bool,
    /// The URL to which clients are sent instead; empty for none.
    pub redirect: String,
    /// Speaks HTTP/2 without TLS to tasks.
    pub h2c: bool,
    /// The addresses and ranges of the clients that may use it; empty for all.
    pub allow: Vec<String>,
    /// Lines of `user:password` or `user:bcrypt-hash`.
    pub basic_auth: Option<SecretReference>,
    /// A chain and its key in PEM. With none, the swarm gets a certificate.
    pub certificate: Option<SecretReference>,
    /// Headers to set. An empty value removes one.
    pub request_headers: Labels,
    pub response_headers: Labels,
    /// The largest request body in bytes; 0 for no limit.
    pub max_body: u64,
    /// The longest silence before a response begins.
    pub timeout: Option<Duration>,
    /// The longest silence after that.
    pub idle_timeout: Option<Duration>,
    /// Keeps a client on its task.
    pub sticky: bool,
    pub access_log: bool,
    /// The HTML that is served while the route is paused.
    pub maintenance_page: String,
}

/// How a new version is tried on some clients before it replaces the old one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct Canary {
    /// The share of clients, in parts per million.
    pub share_ppm: u32,
    pub period: Duration,
}

impl Route {
    /// The route for a URL, whose scheme may be left out. It is not validated.
    ///
    /// # Errors
    /// If the scheme is neither HTTP nor HTTPS.
    pub fn at(url: &str) -> Result<Self, String> {
        let (scheme, rest) = url.split_once("://").unwrap_or(("https", url));
        let plain = scheme.eq_ignore_ascii_case("http");
        if !plain && !scheme.eq_ignore_ascii_case("https") {
            return Err(format!("'{url}' is not an HTTP address: write it like shop.example.com/api"));
        }
        let (host, path) = rest.split_at(rest.find('/').unwrap_or(rest.len()));
        let host = host.strip_suffix('.').unwrap_or(host).to_ascii_lowercase();
        Ok(Self { host, path: path.trim_end_matches('/').to_owned(), plain, ..Self::default() })
    }

    /// Host and path. No two routes of a swarm have the same.
    pub fn name(&self) -> String {
        format!("{}{}", self.host, self.path)
    }

    pub fn url(&self) -> String {
        format!("{}://{}", if self.plain { "http" } else { "https" }, self.name())
    }

    /// Whether its requests go to tasks.
    pub fn forwards(&self) -> bool {
        self.redirect.is_empty()
    }

    /// Whether its path is this one, or whole segments at its beginning.
    pub fn covers(&self, path: &str) -> bool {
        path.strip_prefix(&self.path).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
    }

    pub fn secrets(&self) -> impl Iterator<Item = &SecretReference> {
        self.basic_auth.iter().chain(&self.certificate)
    }

    pub fn secrets_mut(&mut self) -> impl Iterator<Item = &mut SecretReference> {
        self.basic_auth.iter_mut().chain(&mut self.certificate)
    }
}

/// Whether no public authority certifies this name, so that the swarm's own does (RFC 6761, and ICANN's `.internal`).
pub fn is_private_name(host: &str) -> bool {
    matches!(host.rsplit('.').next(), Some("localhost" | "internal"))
}

/// Whether a name in a route or certificate stands for this host.
pub fn host_matches(name: &str, host: &str) -> bool {
    name == host
        || name.strip_prefix("*.").is_some_and(|parent| host.split_once('.').is_some_and(|it| it.1 == parent))
}

/// Parses an address, or a range in CIDR form, into the address and the length of the prefix.
pub fn address_range(text: &str) -> Option<(IpAddr, u8)> {
    let (address, bits) = text.split_once('/').map_or((text, None), |(address, bits)| (address, Some(bits)));
    let address: IpAddr = address.parse().ok()?;
    let all = if address.is_ipv4() { 32 } else { 128 };
    Some((address, bits.map_or(Some(all), |bits| bits.parse().ok().filter(|bits| *bits <= all))?))
}
