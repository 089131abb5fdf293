//! Routes: the URLs under which the proxy of every node offers a service, and canaries.

use std::net::IpAddr;
use std::time::Duration;

use crate::{Labels, SecretReference, limits};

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
    /// Speaks HTTP/2 to tasks.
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
    /// Speaks TLS to tasks, without checking their certificates. With `h2c`, that is HTTP/2 over TLS.
    pub tls_to_tasks: bool,
    /// Answers every request with 403.
    pub deny: bool,
    /// Clients do not see it. Only the `forward_auth` of other routes leads there.
    pub internal: bool,
    pub forward_auth: Option<ForwardAuth>,
    pub rate_limit: Option<RateLimit>,
    pub compress: bool,
    /// Reads a request's whole body before a task gets it.
    pub buffer: bool,
    /// The status of `redirect`; 0 for 308.
    pub redirect_status: u16,
    /// The first one that matches a request answers it.
    pub redirect_patterns: Vec<RedirectPattern>,
    /// A path of the tasks that must answer with a status below 400 before a task is ready; empty for none.
    pub check: String,
}

/// A service that decides about each request of a route.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct ForwardAuth {
    /// What is asked, with a query if needed. It belongs to a route of the swarm, so it reaches nothing that no stack offers.
    pub url: String,
    /// The headers of an approval that the task gets. A client's own are removed.
    pub headers: Vec<String>,
    /// The URL to which a browser is sent if the service answers 401; empty to pass that on.
    pub sign_in: String,
}

/// How many requests each client may send to a route through one node.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct RateLimit {
    pub requests: u32,
    pub period: Duration,
    /// How many may come at once; 0 for as many as `requests`.
    pub burst: u32,
}

/// Redirects the requests whose URL matches a regular expression.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct RedirectPattern {
    /// It is searched in the whole URL: scheme, host, path and query.
    pub from: String,
    /// Replaces the match. `$1` or `${1}` stands for the first group.
    pub to: String,
    /// 0 for 308.
    pub status: u16,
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
        self.redirect.is_empty() && !self.deny
    }

    /// Whether some clients are refused, whatever their address.
    pub fn asks_for_credentials(&self) -> bool {
        self.basic_auth.is_some() || self.forward_auth.is_some()
    }

    /// What is spoken to tasks, as users write it.
    pub fn protocol(&self) -> &'static str {
        match (self.tls_to_tasks, self.h2c) {
            (false, false) => "http",
            (false, true) => "h2c",
            (true, false) => "https",
            (true, true) => "h2",
        }
    }

    /// # Errors
    /// If the word is not one that [`Self::protocol`] returns.
    pub fn with_protocol(self, word: &str) -> Result<Self, String> {
        if !matches!(word, "http" | "h2c" | "https" | "h2") {
            return Err(format!(
                "'{word}' is not known: use http, https, h2c or h2; WebSockets work with all, and gRPC needs h2c or h2"
            ));
        }
        let tls_to_tasks = matches!(word, "https" | "h2");
        // Nodes never detect 443.
        let port = if tls_to_tasks && self.port == 0 { 443 } else { self.port };
        Ok(Self { tls_to_tasks, h2c: word.starts_with("h2"), port, ..self })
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

impl ForwardAuth {
    /// The host of its URL, and the path with the query.
    pub fn place(&self) -> (String, String) {
        let rest = match self.url.split_once("://") {
            Some((scheme, rest)) if !scheme.contains(['/', '?']) => rest,
            _ => &self.url,
        };
        let (host, target) = rest.split_at(rest.find(['/', '?']).unwrap_or(rest.len()));
        let slash = if target.starts_with('/') { "" } else { "/" };
        (host.trim_end_matches('.').to_ascii_lowercase(), format!("{slash}{target}"))
    }
}

impl RedirectPattern {
    /// Matching takes time in proportion to the URL's length.
    ///
    /// # Errors
    /// If it is no regular expression, or too large.
    pub fn compile(pattern: &str) -> Result<regex_lite::Regex, String> {
        let built =
            regex_lite::RegexBuilder::new(pattern).size_limit(limits::REDIRECT_PATTERN_BYTES_MAX).build();
        built.map_err(|error| format!("'{pattern}' cannot be used as a regular expression: {error}"))
    }
}

/// The domains that are not in the public DNS: those of RFC 6761, 6762 (with its appendix G), 8375 and 9476, ICANN's
/// `.internal`, and the usual `.localdomain`.
pub const RESERVED_DOMAINS: [&str; 14] = [
    "localhost",
    "internal",
    "alt",
    "corp",
    "example",
    "home",
    "home.arpa",
    "intranet",
    "invalid",
    "lan",
    "local",
    "localdomain",
    "private",
    "test",
];

/// Whether no public authority certifies this name.
pub fn is_reserved_name(host: &str) -> bool {
    RESERVED_DOMAINS
        .iter()
        .filter_map(|domain| host.strip_suffix(domain))
        .any(|rest| rest.is_empty() || rest.ends_with('.'))
}

/// Whether the swarm's own authority certifies this name, whichever ACME server is set.
pub fn is_private_name(host: &str) -> bool {
    matches!(host.rsplit('.').next(), Some("localhost" | "internal"))
}

/// Whether a name in a route or certificate stands for this host.
pub fn host_matches(name: &str, host: &str) -> bool {
    match (name.strip_prefix("*."), host.split_once('.')) {
        (Some(domain), Some((_, parent))) => domain == parent,
        _ => name == host,
    }
}

/// Parses an address, or a range in CIDR form, into the address and the length of the prefix.
pub fn address_range(text: &str) -> Option<(IpAddr, u8)> {
    let (address, bits) = text.split_once('/').map_or((text, None), |(address, bits)| (address, Some(bits)));
    let address: IpAddr = address.parse().ok()?;
    let bits_max = if address.is_ipv4() { 32 } else { 128 };
    let bits = match bits {
        Some(bits) => bits.parse().ok()?,
        None => bits_max,
    };
    (bits <= bits_max).then_some((address, bits))
}
