//! Makes the routes of the whole swarm.

use std::collections::BTreeSet;

use skep_model::{ForwardAuth, Route, check_route, host_matches};

use super::backend::Backend;
use super::guards::is_as_strict;
use super::places::Site;
use super::report::Report;
use super::router::{Action, Router};

pub(super) fn routes<'s>(routers: &[Router<'s>], report: &mut Report<'s>) -> Vec<Backend<'s>> {
    for router in routers {
        match &router.action {
            Action::Untranslatable(reason) => report.lose(&router.id, reason),
            Action::Serve(..) if router.rule.has_unnamed_hosts() => {
                report.lose(
                    &router.id,
                    "a route needs a host name, so it serves only the hosts that rules name",
                );
            }
            _ => {}
        }
    }
    // Wildcards come first in this order.
    let hosts: BTreeSet<&str> = routers.iter().flat_map(|router| router.rule.hosts()).collect();
    let mut all = Vec::new();
    for &host in &hosts {
        let is_no_name = |name: &str| {
            check_route(&Route { host: name.to_owned(), plain: true, ..Route::default() }).is_err()
        };
        match hosts.iter().find(|&&name| name != host && host_matches(host, name) && is_no_name(name)) {
            None => Site::new(host, routers).add_routes(&mut all, report),
            Some(name) => routers.iter().filter(|it| it.rule.hosts().any(|own| own == host)).for_each(|it| {
                report.lose(
                    &it.id,
                    format!("{host} would get the requests for {name}, which no route can have"),
                );
            }),
        }
    }
    for router in routers {
        let Some(chain) = router.chain() else { continue };
        if !report.used.contains(&router.id) && !is_served_with_tls(router, &all) {
            report.lose(&router.id, "other routers come first for all of its requests");
        }
        let Some(auth) = &chain.route.forward_auth else { continue };
        let is_asked = all.iter().any(|it| it.route.forward_auth.as_ref() == Some(auth));
        all.extend(chain.auth_route.clone().filter(|it| is_asked && !all.contains(it)));
        if is_asked && !is_answered(auth, &all) {
            report
                .lose(&router.id, format!("it refuses all requests until an open route serves {}", auth.url));
        }
    }
    all
}

/// Whether a router without TLS has the same tasks as the routes to which its requests are redirected.
fn is_served_with_tls(router: &Router<'_>, all: &[Backend<'_>]) -> bool {
    let Action::Serve(service, _) = router.action else { return false };
    let is_served =
        |host| all.iter().any(|it| it.route.host == host && it.service == service && it.route.forwards());
    !router.has_tls && router.rule.hosts().all(is_served)
}

fn is_answered(auth: &ForwardAuth, all: &[Backend<'_>]) -> bool {
    let (host, target) = auth.place();
    let path = target.split('?').next().unwrap_or_default();
    let mut routes = all.iter().map(|it| &it.route);
    let found = routes.rfind(|route| host_matches(&route.host, &host) && route.covers(path));
    found.is_some_and(|route| route.forwards() && !route.asks_for_credentials())
}

/// Pairs of services. Until the first is deployed, the second would get requests that the first refuses.
pub(super) fn shields<'s>(all: &[Backend<'s>]) -> BTreeSet<(&'s str, &'s str)> {
    let mut pairs = BTreeSet::new();
    for Backend { service, route } in all.iter().filter(|it| !it.route.internal) {
        let is_around = |outer: &&Backend<'s>| {
            let is_wildcard = outer.route.host != route.host && host_matches(&outer.route.host, &route.host);
            let is_outer = outer.route.host == route.host && outer.route.covers(&route.path);
            let unfenced = Route { redirect_patterns: Vec::new(), ..outer.route.clone() };
            let is_laxer = outer.route.plain != route.plain || !is_as_strict(&unfenced, route);
            (is_wildcard || is_outer) && outer.route.forwards() && is_laxer
        };
        pairs.extend(all.iter().filter(is_around).map(|outer| (*service, outer.service)));
    }
    pairs
}
