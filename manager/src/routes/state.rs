//! The state of a route, and what is wrong with it. `route ls`, `why`, `doctor` and the metrics all say this.

use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use skep_identity::web;
use skep_model::{Certificate, Check, Finding, NodeProblem, ProxyStatus, Route, Service, Timestamp};
use skep_store::View;

use super::certificates::{Rank, certified_name, issuer_for, own_secret, serving};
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
pub(crate) fn findings(view: &View, proxies: &ProxyStatus, now: Timestamp) -> Vec<Finding> {
    view.routes()
        .flat_map(|(service, route)| {
            route_state(view, service, route, Some(proxies), now)
                .findings
                .into_iter()
                .chain(super::forward_auth_problem(view, route))
        })
        .collect()
}

/// `proxies` is none if no leader answers.
pub fn route_state(
    view: &View,
    service: &Service,
    route: &Route,
    proxies: Option<&ProxyStatus>,
    now: Timestamp,
) -> RouteState {
    let ports = backends(view, service, route).iter().map(|backend| backend.port).collect();
    let mut state = RouteState { ports, ..RouteState::default() };
    match route.certificate.as_ref().or_else(|| own_secret(view, &route.host)) {
        _ if route.plain => {}
        Some(secret) => {
            state.of_secret(&secret.name, web::read(&content(view, Some(secret)).0), &route.host, now)
        }
        None => {
            if let Some(served) = serving(view, &route.host) {
                state.of_served(view, served, &route.host, now);
            }
            if let Some(next) = view.certificate(certified_name(view, &route.host)) {
                state.of_next(view, next, now);
            }
        }
    }
    state.findings.extend(super::basic_auth::unsupported_hash(view, route));
    state.findings.extend(super::redirect::redirect_loop(view, route));
    if let Some(proxies) = proxies {
        state.findings.extend(proxy_problems(view, route, &proxies.problems));
        let name = route.name();
        let judged = proxies
            .judged
            .binary_search_by(|one| one.route.cmp(&name))
            .ok()
            .and_then(|at| proxies.judged.get(at));
        state.findings.extend(
            judged.and_then(|one| super::errors::request_problem(view, service, route, &one.traffic)),
        );
    }
    state
}

/// The services whose visitors are not served although they may have ready tasks, each with a fault of one of its routes.
pub fn request_problems<'v>(
    view: &'v View,
    proxies: &ProxyStatus,
    now: Timestamp,
) -> Vec<(&'v Service, Finding)> {
    let faults = view.routes().filter_map(|(service, route)| {
        let findings = route_state(view, service, route, Some(proxies), now).findings;
        Some((&**service, findings.into_iter().find(Finding::is_fault)?))
    });
    faults.collect()
}

/// A finding for each node that cannot serve the route.
fn proxy_problems(view: &View, route: &Route, problems: &[NodeProblem]) -> impl Iterator<Item = Finding> {
    let name = route.name();
    let own = problems.iter().filter(move |it| ["", &name, &route.host].contains(&it.problem.route.as_str()));
    own.map(|NodeProblem { node: id, problem }| {
        let node = view.node(*id).map_or_else(|| id.to_string(), |node| node.description.hostname.clone());
        let what = if problem.route.is_empty() { "routes" } else { &problem.route };
        let finding =
            Finding::fault(Check::Services, format!("node {node} cannot serve {what}")).about(what).on([*id]);
        finding.cause(&problem.reason).fix("fix the cause; the node retries automatically").at(&node)
    })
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

    fn of_served(&mut self, view: &View, served: &Certificate, host: &str, now: Timestamp) {
        let (rank, issuer) = (Rank::of(served), served.issuer.split('/').nth(2).unwrap_or(&served.issuer));
        (self.issuer, self.expires_at) = (
            if rank == Rank::Swarm { "the swarm's authority" } else { issuer }.to_owned(),
            served.expires_at,
        );
        let is_trial = issuer_for(view, certified_name(view, host))
            .is_some_and(|next| Rank::of_issuer(&next) == Rank::Staging);
        let failed = if rank == Rank::Staging {
            format!("clients do not trust the certificate of {host}")
        } else if is_trial && served.renew_at <= now {
            format!(
                "the certificate of {host} is not renewed, and expires in {}",
                left(served.expires_at.since(now))
            )
        } else {
            return;
        };
        let cause = if rank == Rank::Staging {
            "it is from a staging server"
        } else {
            "--acme-directory names a staging server"
        };
        let finding = Finding::warning(Check::Services, failed).cause(cause).at(host).about("issuer");
        self.findings.push(finding.fix(
            "when the trial is over, run: skep swarm update --acme-directory URL (\"\" for Let's Encrypt)",
        ));
    }

    /// What keeps the next certificate from coming.
    fn of_next(&mut self, view: &View, certificate: &Certificate, now: Timestamp) {
        let Certificate { name, request, .. } = certificate;
        // Failures with another issuer no longer matter.
        let is_current = issuer_for(view, name).is_some_and(|issuer| issuer == request.server);
        (self.addresses, self.failures) =
            (certificate.addresses.clone(), if is_current { request.failures } else { 0 });
        let wrong = wrong_record(view, certificate);
        self.is_dns_wrong = wrong.is_some();
        self.findings.extend(wrong.map(|cause| {
            let fix = format!("point the A and AAAA records of {name} to nodes of the swarm, or to a load balancer that \"skep swarm update --trusted-proxy\" or --proxy-protocol-from names");
            Finding::warning(Check::Services, format!("the DNS record of {name} looks wrong")).cause(cause).fix(fix).at(name).about("dns")
        }));
        if self.failures > 0 {
            let finding = match self.expires_at.since(now) {
                Duration::ZERO => Finding::fault(Check::Services, format!("{name} has no valid certificate")),
                time => Finding::warning(
                    Check::Services,
                    format!("the certificate of {name} is not renewed, and expires in {}", left(time)),
                ),
            };
            let minutes = request.retry_at.since(now).as_secs().div_ceil(60);
            let needed = match view.cluster().and_then(|cluster| cluster.spec.dns_provider(name)) {
                Some(_) => "the DNS provider of --acme-dns".to_owned(),
                None => format!("that must reach port 80 of {name}"),
            };
            let fix = format!(
                "the leader must reach the ACME server, and {needed}; the next attempt is in {minutes} min, or run \"skep route renew {name}\""
            );
            self.findings.push(finding.cause(&request.error).fix(fix).at(name).about("certificate"));
        } else if request.failures == 0 && !request.error.is_empty() {
            let finding =
                Finding::warning(Check::Services, format!("the certificate of {name} cannot be renewed"));
            let fix = "correct --acme-email or --acme-eab with skep swarm update";
            self.findings.push(finding.cause(&request.error).fix(fix).at(name).about("certificate"));
        }
    }
}

fn left(time: Duration) -> String {
    match time.as_secs() / 3_600 {
        hours @ ..48 => format!("{hours} hours"),
        hours => format!("{} days", hours / 24),
    }
}

/// Clients may reach the swarm through NAT, a floating address or a CDN, and a passed challenge shows that they do. So a
/// foreign address counts only if the authority has refused the name, or if it stands beside the addresses of public nodes,
/// as that of a removed node does.
fn wrong_record(view: &View, certificate: &Certificate) -> Option<String> {
    let Certificate { name, addresses, .. } = certificate;
    if !certificate.looked_up || view.cluster().is_some_and(|cluster| cluster.spec.uses_own_authority(name)) {
        return None;
    } else if addresses.is_empty() {
        return Some(format!("{name} does not resolve"));
    }
    let nodes = || view.nodes().map(|node| &node.status.address);
    let is_public = |address: &String| matches!(address.parse(), Ok(IpAddr::V4(it)) if !it.is_private() && !it.is_loopback() && it.octets()[0] != 100);
    let is_direct = || {
        nodes().all(is_public)
            && nodes().any(|own| addresses.contains(own))
            && view.cluster().is_some_and(|cluster| !cluster.spec.has_load_balancer())
    };
    let has_failed = certificate.request.failures > certificate.request.outages;
    // Managers do not know the nodes' IPv6 addresses.
    let foreign = addresses
        .iter()
        .find(|address| (has_failed || !address.contains(':')) && nodes().all(|own| own != *address))?;
    (has_failed || is_direct())
        .then(|| format!("{name} resolves to {foreign}, which is not the address of a node"))
}

#[cfg(test)]
mod tests {
    use skep_model::{Change, NodeState};
    use skep_store::Store;

    use super::*;
    use crate::objects_test::{cluster, node, write};

    #[test]
    fn a_foreign_address_is_wrong_only_after_a_refusal_or_beside_that_of_a_node() {
        let (store, own, foreign) = (Store::default(), "192.0.2.1", "198.51.100.1");
        let objects = [cluster().into(), node(1, 1, own, NodeState::Ready).into()];
        write(&store, objects.map(Change::Create).into());
        let is_wrong = |addresses: &[&str], failures, outages| {
            let mut certificate = Certificate { looked_up: true, ..Certificate::new("shop.example.com") };
            certificate.addresses = addresses.iter().map(ToString::to_string).collect();
            (certificate.request.failures, certificate.request.outages) = (failures, outages);
            wrong_record(&store.view(), &certificate).is_some()
        };
        assert!(!is_wrong(&[foreign], 0, 0));
        assert!(!is_wrong(&[foreign], 1, 1), "the authority is down");
        assert!(!is_wrong(&[own], 1, 0));
        assert!(is_wrong(&[foreign], 1, 0));
        assert!(is_wrong(&[own, foreign], 0, 0));
        assert!(is_wrong(&[], 0, 0));
    }
}
