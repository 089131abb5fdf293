//! Carries the restrictions of proven releases into the specs that a rollback returns to.

use std::collections::BTreeSet;

use skep_model::{PortConfig, Protocol, Route, Service, ServiceSpec};
use skep_store::View;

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
            if let Some(address) = present_port(proven, port).and_then(|now| now.address) {
                port.address = Some(address);
                kept.insert(format!("port {}", port.published));
            }
        }
    }
    kept
}

/// Says which restricted URL could be opened by publishing this port of the `target` again. `former_routes` are those that the stack had
/// when it last published that port.
///
/// A port does not pass the proxy, so it cannot keep a restriction. Any service's port counts, because nothing shows whether that
/// service forwards requests to the restricted one.
pub(crate) fn bypassed_restriction(
    proven: &[&ServiceSpec],
    target: &ServiceSpec,
    port: &PortConfig,
    former_routes: &[Route],
) -> Option<String> {
    let is_newer = |route: &&Route| {
        route.is_restricted()
            && route.covering(former_routes).is_none_or(|former| former.is_more_open_than(route))
    };
    // If a route leads to the same server, closing the port has completed its restriction, however old that is.
    let has_same_server = |route: &&Route| route.is_restricted() && [0, port.target].contains(&route.port);
    let all_routes = proven.iter().flat_map(|spec| &spec.routes);
    let own_routes = proven.iter().filter(|spec| spec.name == target.name).flat_map(|spec| &spec.routes);
    // The service may have another name by now, or another service its route.
    let returning_routes = target
        .routes
        .iter()
        .filter(|route| route.covering(all_routes.clone()).is_some_and(Route::is_restricted));
    let route = own_routes
        .chain(returning_routes)
        .find(has_same_server)
        .or_else(|| all_routes.clone().find(is_newer))?;
    Some(format!(
        "that would publish container port {} of {} again, which may let clients past the restriction of {}. Deploy the earlier \
         version without that port, or add --lift-restrictions",
        port.target,
        target.name,
        route.url()
    ))
}

/// The TCP ports of the container that the target opens to other hosts, and that they cannot reach in that way now.
pub(crate) fn reopened_ports<'t>(
    proven: &[&ServiceSpec],
    target: &'t ServiceSpec,
) -> impl Iterator<Item = &'t PortConfig> {
    let present = proven.iter().filter(|now| now.name == target.name).flat_map(|now| &now.endpoint.ports);
    target.endpoint.ports.iter().filter(|port| port.protocol == Protocol::Tcp).filter(move |port| {
        let address = port.address.or_else(|| present_port(proven, port)?.address);
        let is_open = present.clone().any(|now| {
            (now.protocol, now.target) == (port.protocol, port.target)
                && (now.address.is_none() || now.address == address)
        });
        !is_open && !address.is_some_and(|address| address.is_loopback())
    })
}

/// What is published in the place of this port now. A rollback keeps its address.
fn present_port<'p>(proven: &[&'p ServiceSpec], port: &PortConfig) -> Option<&'p PortConfig> {
    proven.iter().flat_map(|spec| &spec.endpoint.ports).find(|now| now.clashes(port))
}

/// For a warning about a `place` that keeps its restriction: the addresses that it still admits. The earlier release may not have
/// had all of them.
pub fn describe_kept_restriction<'r>(place: &str, routes: impl IntoIterator<Item = &'r Route>) -> String {
    match routes.into_iter().find(|route| route.url() == place && !route.allow.is_empty()) {
        Some(route) => format!("{place} keeps its restriction, and still allows {}", route.allow.join(", ")),
        None => format!("{place} keeps its restriction"),
    }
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
