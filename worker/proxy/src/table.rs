//! What the proxy serves.
//!
//! The table is stored and sent as JSON, and a proxy of an earlier release ignores fields that it does not
//! know. So a new field needs a default.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::net::IpAddr;
use std::time::Duration;

use ipnet::IpNet;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Table {
    pub routes: Vec<Route>,
    pub pools: Vec<Pool>,
    /// If several have a name, the first one that can be used is served.
    pub certificates: Vec<Certificate>,
    /// The key authorization for each token of ACME's HTTP-01.
    pub challenges: BTreeMap<String, String>,
    /// Peers whose `X-Forwarded-*` fields are believed.
    #[serde(with = "ranges")]
    pub trusted_proxies: Vec<IpNet>,
    /// Peers that may begin a connection with a header of the PROXY protocol.
    #[serde(with = "ranges")]
    pub proxy_protocol_from: Vec<IpNet>,
    /// Why load balancers should leave this node out.
    pub unhealthy: Option<String>,
    /// Tasks that get no requests while their pool has others.
    pub unreachable: BTreeSet<IpAddr>,
    /// Tasks whose node is gone. When one comes onto this list, its open requests end, and idempotent ones go to another.
    pub lost: BTreeSet<IpAddr>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Route {
    /// Names the route in counters and in the access log.
    pub id: String,
    /// A name, or `*.` and a name. The star stands for one label. An exact name wins, if a path of it fits.
    pub host: String,
    /// A prefix of whole segments. The longest wins. Empty is the same as `/`.
    pub path: String,
    /// True: served on HTTPS, and HTTP redirects there. False: served on HTTP only.
    pub tls: bool,
    pub action: Action,
    /// The clients that may use the route. Empty means all.
    #[serde(with = "ranges")]
    pub allow: Vec<IpNet>,
    pub rate_limit: Option<RateLimit>,
    /// Lines of `user:hash` or `user:password`.
    pub basic_auth: Option<Secret>,
    pub forward_auth: Option<ForwardAuth>,
    /// The first one that matches takes the place of the action.
    pub redirect_patterns: Vec<RedirectPattern>,
    /// Clients get 404. Only the `forward_auth` of other routes leads here.
    pub internal: bool,
    pub request_headers: HeaderRules,
    /// They also apply to the proxy's own answers for this route.
    pub response_headers: HeaderRules,
    pub access_log: bool,
}

/// A client may send `burst` requests at once, and gets room for another one after each `interval`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RateLimit {
    pub interval: Duration,
    pub burst: u32,
}

/// Another route decides about each request.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct ForwardAuth {
    pub host: String,
    /// The path and query to ask for.
    pub target: String,
    /// The headers of an approval that the task gets.
    pub headers: Vec<String>,
    /// Where browsers are sent after a 401.
    pub sign_in: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RedirectPattern {
    /// A regular expression that is searched in the whole URL.
    pub from: String,
    /// Replaces the first match.
    pub to: String,
    pub status: Option<u16>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Action {
    Forward(Forward),
    /// The request's path and query are appended to the URL.
    Redirect {
        url: String,
        /// Leaves the route's prefix out of the path.
        strip_prefix: bool,
        /// Default: 308.
        #[serde(default)]
        status: Option<u16>,
    },
    /// Answers 403.
    Deny,
    /// Answers 503.
    Maintenance {
        html: Option<String>,
    },
}

impl Default for Action {
    fn default() -> Self {
        Self::Maintenance { html: None }
    }
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Forward {
    /// A pool that the table lacks is like one without backends.
    pub pool: String,
    /// 0 means the port of each backend.
    pub port: u16,
    /// Removes the route's prefix from the path, and names it in `X-Forwarded-Prefix`.
    pub strip_prefix: bool,
    /// Speaks HTTP/2 to tasks. WebSockets still use HTTP/1.1.
    pub h2c: bool,
    /// Speaks TLS to tasks, and takes any certificate.
    pub tls: bool,
    /// Reads a request's whole body before a task is chosen.
    pub buffer: bool,
    /// Compresses responses with gzip where that pays.
    pub compress: bool,
    /// In bytes.
    pub max_body: Option<u64>,
    /// The longest silence before the head of the response. Default: [`crate::limits::RESPONSE_TIME`].
    pub response_timeout: Option<Duration>,
    /// The longest silence after it, also in a WebSocket. Default: no limit.
    pub idle_timeout: Option<Duration>,
    /// Keeps a client on its task, with a cookie.
    pub sticky: bool,
}

/// Headers are removed first, then set.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct HeaderRules {
    pub set: Vec<(String, String)>,
    pub remove: Vec<String>,
}

/// The tasks that may get new requests.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Pool {
    pub name: String,
    pub backends: Vec<Backend>,
    pub canary: Option<Canary>,
    /// It is about to get a backend. Requests wait for that, up to [`crate::limits::HOLD_TIME`].
    pub awaits_task: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Backend {
    pub address: IpAddr,
    /// For routes without a port.
    pub port: u16,
    pub version: u64,
}

/// Sends a share of the clients to one version, and the rest to all others.
///
/// A client is known by a cookie. Without it, each connection counts as a client; behind a trusted proxy,
/// each forwarded address does.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Canary {
    pub version: u64,
    /// In parts per million.
    pub share: u32,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Certificate {
    /// The names that it is served for; `*.` stands for one label.
    pub names: Vec<String>,
    /// PEM, the leaf first. Keys in it are skipped, so one bundle may be both chain and key.
    pub chain: String,
    /// PEM.
    pub key: Secret,
}

/// A text that `Debug` does not show.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Secret(pub String);

impl fmt::Debug for Secret {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("Secret(..)")
    }
}

/// A part of a table that cannot be used. The rest is served.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Problem {
    /// The route answers 503, so that its requests do not reach a route with other guards.
    Route {
        id: String,
        reason: String,
    },
    Certificate {
        names: Vec<String>,
        reason: String,
    },
    /// The table is served, but is not on the disk for the time after a reboot.
    NotStored {
        reason: String,
    },
}

/// Address ranges as texts.
mod ranges {
    use ipnet::IpNet;
    use serde::{Deserialize, Deserializer, Serializer, de};

    pub(super) fn serialize<S: Serializer>(ranges: &[IpNet], serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(ranges.iter().map(IpNet::to_string))
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<IpNet>, D::Error> {
        let texts = Vec::<String>::deserialize(deserializer)?;
        texts.iter().map(|text| text.parse().map_err(de::Error::custom)).collect()
    }
}
