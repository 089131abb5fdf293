//! Decides which routes and published ports are in force until a release has succeeded.
//!
//! Nothing is closed or loosened before the success, and new restrictions apply at once. A route or port that moves to
//! another service does so when that service's release is proven.

use std::collections::BTreeSet;

use skep_model::{
    Deferred, PortConfig, PortMode, ReleaseState, RevisionOutcome, Route, Service, ServiceId, ServiceSpec,
};
use skep_store::View;

use super::fallback::has_new_task;
use super::restrictions::proven_restrictions;
use crate::rollout::history::deployment_outcome;
use crate::rollout::web_ports::{is_web_port, proxies_have_web_ports, routes_await_web_ports};

pub(super) fn has_same_exposure(one: &ServiceSpec, other: &ServiceSpec) -> bool {
    one.routes == other.routes && one.endpoint.ports == other.endpoint.ports && one.schedule == other.schedule
}

/// The routes to serve for a service that had the spec `before`. A route's other settings, such as its protocol, change as
/// soon as a task of the wanted release gets requests.
pub(super) fn routes_in_force(
    view: &View,
    service: &Service,
    before: &ServiceSpec,
    state: ReleaseState,
) -> Vec<Route> {
    if routes_await_web_ports(view, service, state) {
        return Vec::new();
    }
    let wanted = &service.spec.routes;
    // A URL may go to another service of the stack, or come from one.
    let others = neighbours(view, service, before.routes.iter().chain(wanted));
    let all_old = || others.iter().flat_map(|other| &proven_restrictions(other).routes).chain(&before.routes);
    let all_new = || {
        others
            .iter()
            .filter(|other| other.pruned.is_none())
            .flat_map(|other| &other.spec.routes)
            .chain(wanted)
    };
    let is_proven = state == ReleaseState::Proven;
    let is_serving = is_proven || (state == ReleaseState::RollingOut && has_new_task(view, service));
    let mut routes = Vec::new();
    for old in &before.routes {
        let route = match wanted.iter().find(|new| new.has_same_name(old)) {
            Some(new) if is_serving && !must_defer_redirect(old, new, wanted) => {
                new.clone().restricted_by(old)
            }
            _ => old.clone(),
        };
        routes.push(match old.covering(all_new()) {
            Some(new) => route.restricted_by(new),
            None => route,
        });
    }
    for new in wanted.iter().filter(|new| !before.routes.iter().any(|old| old.has_same_name(new))) {
        let old = new.covering(all_old());
        // Otherwise it could lead to the old version past its password, or take a path from a service that works.
        // Between two services with the same route, the proxies' table chooses.
        let is_harmless = service.proven == 0 && old.is_none_or(|old| old.has_same_name(new));
        if is_proven || is_harmless || new.is_restricted() {
            routes.push(match old {
                Some(old) => new.clone().restricted_by(old).restricted_by(new),
                None => new.clone(),
            });
        }
    }
    routes
}

/// Before the success, the URL to which a new redirect leads may not be served. So the old route stays, as long as the new tasks
/// can take its requests: they report a port only if one of their `wanted` routes leads there.
fn must_defer_redirect(old: &Route, new: &Route, wanted: &[Route]) -> bool {
    let is_new_redirect = !new.redirect.is_empty() && new.redirect != old.redirect;
    let can_stay = !old.forwards() || wanted.iter().any(|route| route.forwards() && route.port == old.port);
    is_new_redirect && can_stay
}

/// The other services of its stack that have a route on one of these routes' hosts.
fn neighbours<'v, 'r>(
    view: &'v View,
    service: &Service,
    routes: impl Iterator<Item = &'r Route>,
) -> Vec<&'v Service> {
    let mut hosts = BTreeSet::new();
    for route in routes {
        hosts.insert(route.host.clone());
        hosts.extend(route.host.split_once('.').map(|(_, parent)| format!("*.{parent}")));
    }
    let mut found: Vec<&Service> =
        hosts.iter().flat_map(|host| view.routes_of(host)).map(|(other, _)| &**other).collect();
    found.retain(|other| other.id != service.id && other.spec.stack() == service.spec.stack());
    found.sort_by_key(|other| other.id);
    found.dedup_by_key(|other| other.id);
    found
}

/// What a new service defers if it takes URLs from others of its stack. `view` is the state before its deployment.
pub fn defer_taken_routes(view: &View, service: &mut Service) {
    let others = neighbours(view, service, service.spec.routes.iter());
    let mut before = ServiceSpec::clone(&service.spec);
    before
        .routes
        .retain(|route| route.covering(others.iter().flat_map(|other| other.served_routes())).is_none());
    if routes_await_web_ports(view, service, ReleaseState::Waiting) {
        before.routes.clear();
    }
    if before.routes.len() == service.spec.routes.len() {
        return;
    }
    let routes = routes_in_force(view, service, &before, ReleaseState::Waiting);
    service.releases.deferred =
        Some(Deferred { awaits_stack: true, before: Some(before.into()), routes, ..Deferred::default() });
}

/// The spec whose routes and ports a service keeps because its release or deployment has failed. No other stack can have them.
pub(crate) fn kept_after_failure<'s>(view: &View, service: &'s Service) -> Option<&'s ServiceSpec> {
    let before = service.spec_before()?;
    let has_failed = service.releases.wanted.state == ReleaseState::Failed
        || deployment_outcome(view, service) == Some(RevisionOutcome::Failed);
    has_failed.then_some(before)
}

/// Gives the ports to publish for each service.
pub(crate) struct PortsInForce<'v> {
    /// The ports that services still publish although their wanted releases do not.
    leaving: Vec<(ServiceId, &'v PortConfig)>,
    proxies_have_web_ports: bool,
}

impl<'v> PortsInForce<'v> {
    pub(crate) fn new(view: &'v View) -> Self {
        let proxies_have_web_ports = proxies_have_web_ports(view);
        let mut leaving = Vec::new();
        for service in view.services() {
            let Some(before) = service.spec_before() else { continue };
            for port in
                before.endpoint.ingress_ports().filter(|port| same_port(&service.spec, port).is_none())
            {
                let has_taken_it = |other: &Service| {
                    let publishes = other.spec.endpoint.ports.iter().any(|published| published.clashes(port));
                    publishes && (other.may_take_over() || other.spec.stack() != service.spec.stack())
                };
                let is_of_proxy = is_web_port(port) && proxies_have_web_ports;
                if !is_of_proxy && !view.services().any(|other| has_taken_it(other)) {
                    leaving.push((service.id, port));
                }
            }
        }
        Self { leaving, proxies_have_web_ports }
    }

    pub(crate) fn of(&self, service: &Service) -> Vec<PortConfig> {
        let is_held_back =
            matches!(service.releases.wanted.state, ReleaseState::Waiting | ReleaseState::Failed);
        let mut ports = Vec::new();
        for port in &service.spec.endpoint.ports {
            let old = service.spec_before().map(|before| same_port(before, port));
            match old {
                _ if port.mode == PortMode::Host => ports.push(*port),
                _ if is_web_port(port) && self.proxies_have_web_ports => {}
                _ if self.leaving.iter().any(|(_, other)| other.clashes(port)) => {}
                // A port that was bound to one address is not opened to all.
                Some(Some(old)) => ports.push(PortConfig { address: port.address.or(old.address), ..*port }),
                Some(None) if is_held_back => {}
                _ => ports.push(*port),
            }
        }
        ports.extend(self.leaving.iter().filter(|(owner, _)| *owner == service.id).map(|(_, port)| **port));
        ports
    }
}

pub(super) fn same_port<'s>(spec: &'s ServiceSpec, port: &PortConfig) -> Option<&'s PortConfig> {
    spec.endpoint.ports.iter().find(|published| *published == port || published.clashes(port))
}

/// The service that takes over this one's last route or port, while it is not proven. Until then this one keeps its old
/// tasks, because the new ones may no longer answer there.
pub(crate) fn awaited_successor<'v>(view: &'v View, service: &Service) -> Option<&'v Service> {
    let before = service.spec_before()?;
    if service.spec.uses_ingress() {
        return None;
    }
    let is_successor = |other: &&Service| {
        let has_route = before.routes.iter().any(|route| route.covering(&other.spec.routes).is_some());
        let has_route = has_route || service.spec.routes.iter().any(|route| redirects_to(route, &other.spec));
        let has_port = before
            .endpoint
            .ingress_ports()
            .any(|port| other.spec.endpoint.ports.iter().any(|published| published.clashes(port)));
        let has_port = has_port || (other.has_routes() && before.endpoint.ports.iter().any(is_web_port));
        let is_in_doubt = matches!(
            other.releases.wanted.state,
            ReleaseState::Waiting | ReleaseState::RollingOut | ReleaseState::Failed
        );
        // A successor that depends on this service is not awaited: they would wait for each other.
        (has_route || has_port)
            && is_in_doubt
            && other.spec.uses_ingress()
            && !depends_on(view, other, service)
    };
    view.stack_services(service.spec.stack()?).into_iter().map(|other| &**other).find(is_successor)
}

fn redirects_to(route: &Route, other: &ServiceSpec) -> bool {
    !route.redirect.is_empty()
        && Route::at(&route.redirect).is_ok_and(|target| target.covering(&other.routes).is_some())
}

/// Whether the service is to take a URL from the other one, which has to serve it until this one is proven.
pub(crate) fn is_taking_route(service: &Service, other: &Service) -> bool {
    let is_pending =
        |route: &&Route| !service.served_routes().iter().any(|served| served.has_same_name(route));
    service.spec.routes.iter().filter(is_pending).any(|route| route.covering(other.served_routes()).is_some())
        && service.releases.wanted.state != ReleaseState::Idle
}

/// Whether one service waits for the other, directly or through further ones.
pub fn depends_on(view: &View, dependant: &Service, dependency: &Service) -> bool {
    let mut seen = BTreeSet::new();
    let mut open = vec![dependant];
    while let Some(next) = open.pop() {
        let direct = next.spec.depends_on.iter().filter_map(|entry| view.service_named(&entry.service));
        open.extend(direct.filter(|service| seen.insert(service.id)).map(|service| &**service));
    }
    seen.contains(&dependency.id)
}
