//! What the HTTP proxies get from the leader, and what they report. The routes that users ask for are in
//! `spec`.

mod messages;
mod traffic;
mod users;

pub use messages::{
    LeavingTask, NodeProblem, ProxyReport, ProxyStatus, ProxyUpdate, RouteBackend, RouteProblem,
    RouteTraffic, ServedCertificate, ServedRoute,
};
pub use traffic::Traffic;
pub use users::{RouteUser, route_users};
