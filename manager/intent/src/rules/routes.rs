//! Finds the changes that let in clients whom a route has kept out.

use skep_model::{ReleaseState, Route, Service};
use skep_store::View;

use super::change::{ServiceChange, is_lasting};
use crate::{Finding, FindingCode};

pub(super) fn findings(change: ServiceChange<'_>) -> Vec<Finding> {
    let ServiceChange { before, old, new, .. } = change;
    let mut findings = Vec::new();
    if let Some(old) = old {
        let restricted = old.served_routes().iter().filter(|route| route.is_restricted());
        findings.extend(restricted.filter_map(|route| lost_restriction(change, old, route)));
    }
    let Some(new) = new else { return findings };
    let name = &new.spec.name;
    let mut loosened = Vec::new();
    if !new.spec.routes.is_empty()
        && let Some(stack) = new.spec.stack()
    {
        let services = before.stack_services(stack);
        for route in &new.spec.routes {
            if let Some(former) = route.covering(services.iter().flat_map(|service| service.served_routes()))
            {
                loosened.extend(lost_protection(former, route));
            }
        }
    }
    if let Some(old) = old {
        findings.extend(
            unguarded_aliases(old, new).into_iter().max_by_key(|finding| finding.code.needs_consent()),
        );
        loosened.extend(unguarded_port(old, new));
    }
    findings.extend(loosened.into_iter().map(|text| Finding::new(FindingCode::LoosenedRoute, name, text)));
    for route in &new.paused_routes {
        if old.is_none_or(|old| !old.paused_routes.contains(route)) {
            let text = format!("{route} is in maintenance, until: skep route resume {route}");
            findings.push(Finding::new(FindingCode::PausedRoute, name, text));
        }
    }
    findings
}

/// A spec that names the URL with a weaker restriction asks for that. One that drops the route leaves its requests to a wider
/// one, which is harmless only if what the route has guarded goes too.
fn lost_restriction(change: ServiceChange<'_>, old: &Service, route: &Route) -> Option<Finding> {
    let (owner, next) = successor(change.after, route)?;
    if !next.is_more_open_than(route) {
        return None;
    }
    // A release that has not succeeded yet may have dropped it already.
    let is_dropped_now =
        !next.has_same_name(route) && old.spec.routes.iter().any(|own| own.has_same_name(route));
    let (name, url) = (&old.spec.name, route.url());
    Some(if is_still_served(old, route, owner, next) && is_dropped_now {
        let text = format!("{url} loses a restriction: its requests would take the route {}.", next.url());
        Finding::new(FindingCode::OpenedRoute, name, text)
    } else {
        Finding::new(FindingCode::LoosenedRoute, name, format!("{url} loses a restriction."))
    })
}

/// The service of the same stack that would serve what this route of a removed service has guarded, and the route with which it keeps
/// the restriction. None if nothing would be opened, or that service has a release under way.
pub(crate) fn heir<'v>(after: &'v View, removed: &Service, route: &Route) -> Option<(&'v Service, Route)> {
    let (owner, next) = successor(after, route)?;
    let can_inherit = owner.spec.stack().is_some()
        && owner.spec.stack() == removed.spec.stack()
        && owner.releases.wanted.state == ReleaseState::Proven;
    let is_opened = next.is_more_open_than(route)
        && !next.has_same_name(route)
        && is_still_served(removed, route, owner, next);
    let (host, path, strip) = (route.host.clone(), route.path.clone(), next.strip && route.strip);
    (can_inherit && is_opened)
        .then(|| (owner, Route { host, path, strip, ..next.clone() }.restricted_by(route)))
}

fn is_still_served(old: &Service, route: &Route, owner: &Service, next: &Route) -> bool {
    next.forwards() && (!route.forwards() || owner.spec.has_same_repository(&old.spec) || owner.id == old.id)
}

/// The route that the requests for this one take once all releases have succeeded, and its service.
fn successor<'v>(view: &'v View, route: &Route) -> Option<(&'v Service, &'v Route)> {
    let services = || view.routed_services().filter(|service| is_lasting(service));
    let next = route.covering(services().flat_map(|service| &service.spec.routes))?;
    Some((services().find(|service| service.spec.routes.contains(next))?, next))
}

/// What a URL loses when it gets this route in place of the one that has served it.
fn lost_protection(former: &Route, route: &Route) -> Vec<String> {
    let mut dangers = Vec::new();
    if route.plain && !former.plain {
        dangers.push(format!("{} is no longer served over HTTPS.", route.name()));
    }
    if !route.has_same_name(former) && route.is_more_open_than(former) {
        dangers.push(format!(
            "{} loses a restriction: it inherits nothing from {}.",
            route.url(),
            former.url()
        ));
    }
    dangers
}

/// A published port does not pass the proxy.
fn unguarded_port(old: &Service, new: &Service) -> Option<String> {
    let mut added = new
        .spec
        .endpoint
        .ports
        .iter()
        .filter(|port| port.address.is_none() && !old.spec.endpoint.ports.contains(port));
    added.find_map(|port| {
        let guarded = old
            .served_routes()
            .iter()
            .find(|route| route.is_restricted() && [0, port.target].contains(&route.port))?;
        Some(format!("Its port {} is published without the restriction of {}.", port.target, guarded.url()))
    })
}

/// A restriction belongs to one host name, so a further name leads past it. A route for the very path asks for that. If
/// the restricted route is new too, nothing is exposed that was guarded.
fn unguarded_aliases(old: &Service, new: &Service) -> Vec<Finding> {
    let (routes, mut findings) = (&new.spec.routes, Vec::new());
    for alias in routes.iter().filter(|route| old.routes().all(|known| known.host != route.host)) {
        for guarded in
            routes.iter().filter(|route| route.is_restricted() && route.path.len() > alias.path.len())
        {
            let same_page = Route { host: alias.host.clone(), ..guarded.clone() };
            let is_open = |taken: &Route| {
                taken.forwards()
                    && taken.port == guarded.port
                    && !taken.is_restricted()
                    && taken.path != guarded.path
            };
            if same_page.covering(routes).is_some_and(is_open) {
                let was_guarded =
                    old.routes().any(|known| known.has_same_name(guarded) && known.is_restricted());
                let code = if was_guarded { FindingCode::OpenedRoute } else { FindingCode::LoosenedRoute };
                let (open, restricted) = (same_page.url(), guarded.url());
                let text = format!(
                    "{open} would be open, although {restricted} is restricted. Give it a route of its own."
                );
                findings.push(Finding::new(code, &new.spec.name, text));
            }
        }
    }
    findings
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_route_below_a_restricted_one_is_a_danger_unless_it_repeats_the_restriction() {
        let site = Route { allow: vec!["10.0.0.0/8".into()], ..Route::at("shop.test").unwrap() };
        assert!(
            lost_protection(&site, &Route::at("shop.test/api").unwrap())
                .concat()
                .contains("/api loses a restriction")
        );
        assert!(lost_protection(&site, &Route { path: "/api".into(), ..site.clone() }).is_empty());
    }
}
