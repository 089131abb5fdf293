//! The state of a route, and what is wrong with it. `route ls`, `why`, `doctor` and the metrics all say this.

use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use skep_identity::web;
use skep_model::{Certificate, Check, Finding, NodeProblem, Route, Service, Timestamp, is_private_name};
use skep_store::View;

use super::table::{backends, content};

/// How long before a user's certificate expires there is a warning.
const WARNED: Duration = Duration::from_secs(14 * 86_400);

#[derive(Clone, Debug, Default)]
pub struct RouteState {
    /// The port of each task that takes its requests.
    pub ports: Vec<u16>,
    /// Where its certificate is from; empty if it has none.
    pub issuer: String,
    pub expires_at: Timestamp,
    /// What its name resolves to; empty if that is not known or does not matter.
    pub addresses: Vec<String>,
    pub is_dns_wrong: bool,
    /// Failures in a row to get its next certificate.
    pub failures: u32,
    pub findings: Vec<Finding>,
}

/// The route that a request would take: an exact name before a wildcard, and the longest path.
pub fn route_for<'v>(view: &'v View, host: &str, path: &str) -> Option<(&'v Arc<Service>, &'v Route)> {
    let longest = |name: &str| {
        view.routes_of(name).into_iter().filter(|it| it.1.covers(path)).max_by_key(|it| it.1.path.len())
    };
    longest(host).or_else(|| longest(&format!("*.{}", host.split_once('.')?.1)))
}

/// The problems of all routes.
pub(crate) fn findings(view: &View, problems: &[NodeProblem], now: Timestamp) -> Vec<Finding> {
    view.routes()
        .flat_map(|(service, route)| route_state(view, service, route, problems, now).findings)
        .collect()
}

pub fn route_state(
    view: &View,
    service: &Service,
    route: &Route,
    problems: &[NodeProblem],
    now: Timestamp,
) -> RouteState {
    let ports = backends(view, service, route).iter().map(|backend| backend.port).collect();
    let mut state = RouteState { ports, ..RouteState::default() };
    let (name, of_host) = (route.name(), view.routes_of(&route.host));
    let own = route
        .certificate
        .as_ref()
        .or_else(|| of_host.iter().find_map(|(_, other)| other.certificate.as_ref()));
    match (own, view.certificate(&route.host)) {
        _ if route.plain => {}
        (Some(secret), _) => {
            state.of_secret(&secret.name, web::read(&content(view, Some(secret)).0), &route.host, now)
        }
        (None, Some(certificate)) => state.of_certificate(view, certificate, now),
        (None, None) => {}
    }
    state.findings.extend(super::forward_auth::problem(view, route));
    for NodeProblem { node: id, problem } in
        problems.iter().filter(|it| ["", &name, &route.host].contains(&it.problem.route.as_str()))
    {
        let node = view.node(*id).map_or_else(|| id.to_string(), |node| node.description.hostname.clone());
        let what = if problem.route.is_empty() { "routes" } else { &problem.route };
        let finding =
            Finding::fault(Check::Services, format!("node {node} cannot serve {what}")).about(what).on([*id]);
        state.findings.push(
            finding.cause(&problem.reason).fix("remove the cause; the node tries again by itself").at(&node),
        );
    }
    state
}

impl RouteState {
    fn of_secret(&mut self, secret: &str, leaf: Result<web::Leaf, String>, host: &str, now: Timestamp) {
        self.issuer = format!("secret {secret}");
        // The proxies report one that cannot be read.
        let Ok(leaf) = leaf else { return };
        self.expires_at = leaf.expires_at;
        let finding = match leaf.expires_at.since(now) {
            Duration::ZERO => {
                Finding::fault(Check::Services, format!("the certificate of {host} has expired"))
            }
            left if left < WARNED => Finding::warning(
                Check::Services,
                format!("the certificate of {host} expires in {} hours", left.as_secs() / 3600),
            ),
            _ => return,
        };
        let fix = format!("store a new one: skep secret update --update-from FILE {secret}");
        self.findings.push(
            finding
                .cause("Skep does not renew a certificate from a secret")
                .fix(fix)
                .at(host)
                .about("certificate"),
        );
    }

    fn of_certificate(&mut self, view: &View, certificate: &Certificate, now: Timestamp) {
        let Certificate { name, request, expires_at, .. } = certificate;
        if !certificate.bundle.0.is_empty() {
            let server = certificate.issuer.split('/').nth(2);
            (self.issuer, self.expires_at) =
                (server.unwrap_or("the swarm's authority").to_owned(), *expires_at);
        }
        (self.addresses, self.failures) = (certificate.addresses.clone(), request.failures);
        let wrong = wrong_record(view, certificate);
        self.is_dns_wrong = wrong.is_some();
        self.findings.extend(wrong.map(|cause| {
            let fix = format!("point the A and AAAA records of {name} to nodes of the swarm, or to a load balancer in front of them");
            Finding::warning(Check::Services, format!("the DNS record of {name} looks wrong")).cause(cause).fix(fix).at(name).about("dns")
        }));
        if request.failures > 0 {
            let finding = match expires_at.since(now).as_secs() {
                0 => Finding::fault(Check::Services, format!("{name} has no valid certificate")),
                left => Finding::warning(
                    Check::Services,
                    format!(
                        "the certificate of {name} is not renewed, and expires in {} days",
                        left / 86_400
                    ),
                ),
            };
            let minutes = request.retry_at.since(now).as_secs().div_ceil(60);
            let fix = format!(
                "the leader must reach the ACME server, and that must reach port 80 of {name}; the next attempt is in {minutes} min, or run \"skep route renew {name}\""
            );
            self.findings.push(finding.cause(&request.error).fix(fix).at(name).about("certificate"));
        }
    }
}

/// Nodes behind NAT or a load balancer do not have the address that clients use. So a foreign address counts only if the
/// authority has not reached the swarm either, or all nodes have public addresses and no proxy is trusted.
fn wrong_record(view: &View, certificate: &Certificate) -> Option<String> {
    let Certificate { name, addresses, .. } = certificate;
    if !certificate.looked_up || is_private_name(name) {
        return None;
    } else if addresses.is_empty() {
        return Some(format!("{name} does not resolve"));
    }
    let nodes = || view.nodes().map(|node| &node.status.address);
    let is_public = |address: &String| matches!(address.parse(), Ok(IpAddr::V4(it)) if !it.is_private() && !it.is_loopback() && it.octets()[0] != 100);
    let is_direct =
        || nodes().all(is_public) && view.cluster().is_some_and(|cluster| !cluster.spec.has_load_balancer());
    let has_failed = certificate.request.failures > 0;
    // Managers do not know the nodes' IPv6 addresses.
    let foreign = addresses
        .iter()
        .find(|address| (has_failed || !address.contains(':')) && nodes().all(|own| own != *address))?;
    (has_failed || is_direct())
        .then(|| format!("{name} resolves to {foreign}, which is not the address of a node"))
}
