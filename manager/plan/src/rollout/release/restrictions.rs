//! Carries the restrictions of proven releases into the specs that a rollback returns to.

use std::collections::BTreeSet;

use skep_model::{PortConfig, Protocol, Route, Service, ServiceSpec};
use skep_store::View;

use crate::rollout::web_ports::is_web_port;

/// The spec whose restrictions a rollback keeps. Those of a deployment that has not succeeded end with its rollback.
pub(crate) fn proven_restrictions(service: &Service) -> &ServiceSpec {
    service.spec_before().unwrap_or(&service.spec)
}

/// Changes `targets` so that they open no URL or port that one of the `proven` specs restricts. A URL may belong to
/// another service afterwards. Returns what would have been opened.
pub(crate) fn keep_restrictions(proven: &[&ServiceSpec], targets: &mut [ServiceSpec]) -> BTreeSet<String> {
    let renamed = under_former_hosts(proven, targets);
    let routes: Vec<&Route> = proven.iter().flat_map(|spec| &spec.routes).chain(&renamed).collect();
    for restricted in routes.iter().filter(|route| route.is_restricted()) {
        add_own_route(restricted, targets);
    }
    let mut kept = BTreeSet::new();
    for target in targets {
        for route in &mut target.routes {
            if let Some(now) = route.covering(routes.iter().copied())
                && route.is_more_open_than(now)
            {
                *route = route.clone().restricted_by(now);
                kept.insert(route.url());
            }
        }
        for port in target.endpoint.ports.iter_mut().filter(|port| port.address.is_none()) {
            let now = proven.iter().flat_map(|spec| &spec.endpoint.ports).find(|now| now.clashes(port));
            if let Some(address) = now.and_then(|now| now.address) {
                port.address = Some(address);
                kept.insert(format!("port {}", port.published));
            }
        }
    }
    kept
}

/// Says which restricted URL the `targets` would open by publishing a port again. A port does not pass the proxy, so it cannot keep
/// a restriction. This has to come before [`keep_restrictions`].
pub(crate) fn bypassed_restriction(proven: &[&ServiceSpec], targets: &[ServiceSpec]) -> Option<String> {
    let is_public = |port: &&PortConfig| port.protocol == Protocol::Tcp && port.address.is_none();
    for target in targets {
        for port in target.endpoint.ports.iter().filter(is_public) {
            // On the proxies' ports, it answers for the URLs of all services.
            for now in proven.iter().filter(|now| now.name == target.name || is_web_port(port)) {
                let is_published = now.endpoint.ports.iter().any(|other| other.clashes(port))
                    || now.endpoint.ports.iter().filter(is_public).any(|other| other.target == port.target);
                let is_bypassed = |route: &&Route| {
                    let is_added =
                        route.covering(&target.routes).is_none_or(|former| former.is_more_open_than(route));
                    let has_same_pages =
                        is_web_port(port) || (!is_published && [0, port.target].contains(&route.port));
                    route.is_restricted() && is_added && has_same_pages
                };
                if let Some(route) = now.routes.iter().find(is_bypassed) {
                    return Some(format!(
                        "that would publish port {} of {} again, which lets clients past the restriction of {}. If you want \
                         that, add --lift-restrictions",
                        port.target,
                        target.name,
                        route.url()
                    ));
                }
            }
        }
    }
    None
}

/// The routes of each service whose host name the rollback exchanges for an earlier one, as they would be under that name. The same
/// pages are behind it, so they need the same restrictions.
fn under_former_hosts(proven: &[&ServiceSpec], targets: &[ServiceSpec]) -> Vec<Route> {
    let has_host = |spec: &ServiceSpec, host: &str| {
        spec.routes.iter().any(|route| route.forwards() && route.host == host)
    };
    let mut renamed = Vec::new();
    for target in targets {
        let hosts = target.routes.iter().filter(|route| route.forwards()).map(|route| &route.host);
        let returning: BTreeSet<&String> =
            hosts.filter(|host| !proven.iter().any(|spec| has_host(spec, host))).collect();
        // A service that comes back may be a removed one under its former name.
        let is_present = proven.iter().any(|spec| spec.name == target.name);
        let is_removed = |spec: &ServiceSpec| targets.iter().all(|other| other.name != spec.name);
        for now in proven.iter().filter(|spec| {
            spec.name == target.name || (!is_present && is_removed(spec) && has_same_program(spec, target))
        }) {
            let leaving = now
                .routes
                .iter()
                .filter(|route| has_host(now, &route.host) && !has_host(target, &route.host));
            for route in
                leaving.filter(|route| !route.is_restricted() || !is_open_under_other_host(route, now))
            {
                renamed.extend(returning.iter().map(|host| Route { host: (*host).clone(), ..route.clone() }));
            }
        }
    }
    renamed
}

/// Whether their images differ at most in the version. A built image is named after its service, so that name does not count.
fn has_same_program(one: &ServiceSpec, other: &ServiceSpec) -> bool {
    let repository = |spec: &ServiceSpec| {
        let repository = skep_model::ImageName::split(&spec.task.container.image).repository;
        repository.replace('-', "_").replace(&spec.name.replace('-', "_"), "")
    };
    repository(one) == repository(other)
}

fn is_open_under_other_host(restricted: &Route, spec: &ServiceSpec) -> bool {
    spec.routes.iter().any(|other| {
        let same_page = Route { host: other.host.clone(), path: restricted.path.clone(), ..Route::default() };
        let taken = same_page.covering(&spec.routes);
        taken.is_some_and(|taken| taken.forwards() && taken.port == restricted.port && !taken.is_restricted())
    })
}

/// Says which of the `kept` URLs would lose the route that its `forward_auth` asks, and so would refuse everybody.
pub(crate) fn lost_authentication(before: &View, after: &View, kept: &BTreeSet<String>) -> Option<String> {
    for (_, route) in after.routes().filter(|(_, route)| kept.contains(&route.url())) {
        let Some(auth) = &route.forward_auth else { continue };
        let (host, target) = auth.place();
        let path = target.split('?').next().unwrap_or_default();
        let server = |view: &View| {
            let routes = view.routes_of(&host).into_iter().filter(|(_, other)| other.covers(path));
            routes.max_by_key(|(_, other)| other.path.len()).map(|(service, _)| service.spec.name.clone())
        };
        if let Some(service) = server(before)
            && server(after).as_ref() != Some(&service)
        {
            return Some(format!(
                "{} would keep its forward_auth, but lose {service}, which answers that. Roll back single services with skep service \
                 rollback, or add --lift-restrictions to open it",
                route.url()
            ));
        }
    }
    None
}

/// If the URL would fall to a more open route with a shorter path, gives it a copy of that route.
fn add_own_route(restricted: &Route, targets: &mut [ServiceSpec]) {
    let Some(wider) = restricted.covering(targets.iter().flat_map(|spec| &spec.routes)).cloned() else {
        return;
    };
    if wider.has_same_name(restricted) || !wider.is_more_open_than(restricted) {
        return;
    }
    if let Some(owner) = targets.iter_mut().find(|spec| spec.routes.contains(&wider)) {
        let Route { host, path, .. } = restricted.clone();
        let strip = wider.strip && restricted.strip;
        owner.routes.push(Route { host, path, strip, ..wider });
    }
}
