//! The state of routes. Docker's API does not have this.

use serde::{Deserialize, Serialize};

/// An entry of `GET /routes`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct RouteStatus {
    #[serde(rename = "URL")]
    pub url: String,
    /// The name of its service.
    pub service: String,
    #[serde(rename = "ServiceID")]
    pub service_id: String,
    /// Where it sends clients; empty if their requests go to tasks.
    pub redirect: String,
    /// `ok`, `paused`, `waiting`, `impaired` or `failing`. Without a quorum, `unknown` takes the place of `ok`.
    pub state: String,
    /// Why it is not `ok`.
    pub reason: String,
    /// Number of tasks that take its requests.
    pub tasks: u64,
    /// Where its certificate is from; empty if it has none.
    pub issuer: String,
    pub expires_at: String,
    /// What its name resolves to, if the swarm orders its certificate from a public authority.
    pub addresses: Vec<String>,
    /// Of all nodes in the last minute, like the figures below.
    pub requests_per_second: f64,
    pub error_percent: f64,
    /// Responses of tasks with 4xx.
    pub client_error_percent: f64,
    /// Requests whose client gave up waiting.
    pub abandoned_percent: f64,
    /// The time within which 95% of the responses began, in milliseconds; none without requests.
    #[serde(rename = "LatencyP95")]
    pub latency_p95: Option<f64>,
}

/// The answer to `POST /routes/pause`, `/routes/resume` and `/routes/renew`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct RoutesChanged {
    pub routes: Vec<String>,
}

/// The answer to `GET /routes/ca`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct RouteAuthority {
    /// In PEM.
    pub certificate: String,
}

impl RouteStatus {
    /// Its figures in a few words.
    pub fn traffic(&self) -> String {
        let (rate, errors) = (self.requests_per_second, self.error_percent);
        let others = [(self.client_error_percent, "4xx"), (self.abandoned_percent, "abandoned")];
        let others = others
            .map(
                |(percent, what)| {
                    if percent > 0.0 { format!(", {percent:.1}% {what}") } else { String::new() }
                },
            )
            .concat();
        self.latency_p95.map_or_else(
            || "no requests".into(),
            |p95| format!("{rate:.1} requests/s, {errors:.1}% errors{others}, p95 {p95} ms"),
        )
    }
}
