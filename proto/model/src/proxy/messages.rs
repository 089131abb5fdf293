//! What the leader and the proxies of the nodes tell each other.

use std::net::Ipv4Addr;
use std::sync::Arc;
use std::time::Duration;

use crate::{Content, NodeId, Route, ServiceId, TaskId, Traffic};

/// The changes to what a node's proxy serves. The first one of a stream has everything.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct ProxyUpdate {
    pub version: u64,
    pub routes: Vec<Arc<ServedRoute>>,
    /// Only a leader of version 0.6 sends routes here. Each replaces a paused one of the same name in `routes`.
    pub newer_routes: Vec<Arc<ServedRoute>>,
    /// By their names.
    pub routes_gone: Vec<String>,
    pub certificates: Vec<Arc<ServedCertificate>>,
    pub certificates_gone: Vec<String>,
    /// All of them, each time.
    pub trusted_proxies: Vec<String>,
    /// All of them, each time.
    pub proxy_protocol_from: Vec<String>,
    /// True if the node is drained or shuts down, so that load balancers should leave it out.
    pub draining: bool,
    /// All tasks that wait to be stopped, each time.
    pub leaving: Vec<LeavingTask>,
}

/// A route with all that it takes to serve it.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct ServedRoute {
    pub route: Route,
    pub service: ServiceId,
    pub paused: bool,
    /// The contents of its secrets.
    pub users: Content,
    pub certificate: Content,
    pub backends: Vec<RouteBackend>,
    /// True if it is about to get a ready task, for which requests wait. Any backends that it has meanwhile are on standby.
    pub awaits_task: bool,
    /// The version of the canary's backends; 0 if there are none.
    pub canary: u64,
    pub canary_share_ppm: u32,
}

/// A task that takes new requests.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct RouteBackend {
    pub address: Ipv4Addr,
    pub port: u16,
    /// The spec version while its answers are compared with those of the older tasks, else 0.
    pub version: u64,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct ServedCertificate {
    pub name: String,
    /// See [`crate::Certificate`] and [`crate::AcmeOrder`].
    pub bundle: Content,
    pub token: String,
    pub answer: String,
}

/// A task that is stopped when no proxy has an open request to it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct LeavingTask {
    pub task: TaskId,
    pub address: Ipv4Addr,
}

/// What a node says about its proxy.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct ProxyReport {
    /// The version of the last update that it serves.
    pub applied: u64,
    /// The leaving tasks to which it has no open request.
    pub drained: Vec<TaskId>,
    /// What it cannot serve.
    pub problems: Vec<RouteProblem>,
    /// The requests since the last report.
    pub traffic: Vec<RouteTraffic>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct RouteProblem {
    /// The name of a route or certificate; empty if nothing is served.
    pub route: String,
    pub reason: String,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct RouteTraffic {
    pub route: String,
    /// The version of the backends; none for the proxy's own answers, or for a sum.
    pub version: Option<u64>,
    pub traffic: Traffic,
}

/// What the leader knows of all proxies.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct ProxyStatus {
    /// The latest requests of each route that has had some.
    pub traffic: Vec<RouteTraffic>,
    /// The time in which they were counted.
    pub period: Duration,
    /// The requests by which each route is judged, sorted by route. On a quiet route, they reach back further.
    pub judged: Vec<RouteTraffic>,
    pub problems: Vec<NodeProblem>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct NodeProblem {
    pub node: NodeId,
    pub problem: RouteProblem,
}
