//! Carries the restrictions of proven releases into the specs that a rollback returns to.

use std::collections::BTreeSet;

use skep_model::{Route, Service, ServiceSpec};

/// The spec whose restrictions a rollback keeps. Those of a deployment that has not succeeded end with its rollback.
pub(crate) fn proven_restrictions(service: &Service) -> &ServiceSpec {
    service.spec_before().unwrap_or(&service.spec)
}

/// Changes `targets` so that they open no URL or port that one of the `proven` specs restricts. A URL may belong to
/// another service afterwards. Returns what would have been opened.
pub(crate) fn keep_restrictions(proven: &[&ServiceSpec], targets: &mut [ServiceSpec]) -> BTreeSet<String> {
    let routes: Vec<&Route> = proven.iter().flat_map(|spec| &spec.routes).collect();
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
