//! Makes the routes of the whole swarm.

use std::collections::BTreeSet;

use skep_model::{ForwardAuth, Route, check_route, host_matches};

use super::backend::Backend;
use super::guards::is_as_strict;
use super::places::Site;
use super::report::Report;
use super::router::{Action, Router};

pub(super) fn routes<'s>(mut routers: Vec<Router<'s>>, report: &mut Report<'s>) -> Vec<Backend<'s>> {
    while give_up_unanswered(&mut routers) {}
    for router in &routers {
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
    let all = of_all_hosts(&routers, report);
    for router in routers.iter().filter(|it| it.chain().is_some()) {
        if !report.used.contains(&router.id) && !is_served_with_tls(router, &all) {
            report.lose(&router.id, "other routers come first for all of its requests");
        }
    }
    all
}

fn of_all_hosts<'s>(routers: &[Router<'s>], report: &mut Report<'s>) -> Vec<Backend<'s>> {
    // Wildcards come first in this order.
    let hosts: BTreeSet<&str> = routers.iter().flat_map(|router| router.rule.hosts()).collect();
    let is_no_name =
        |name: &str| check_route(&Route { host: name.to_owned(), plain: true, ..Route::default() }).is_err();
    let mut all = Vec::new();
    for &host in &hosts {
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
    for chain in routers.iter().filter_map(Router::chain) {
        let is_asked = all.iter().any(|it| it.route.forward_auth == chain.route.forward_auth);
        all.extend(chain.auth_route.clone().filter(|it| is_asked && !all.contains(it)));
        // A public route is asked only at just its URL.
        let auth = chain.route.forward_auth.as_ref().filter(|_| is_asked);
        let exact = auth.and_then(|auth| covering(auth, &all)).filter(|(it, path)| {
            !it.route.internal && !it.route.strip && it.route.forwards() && it.route.path != *path
        });
        all.extend(
            exact
                .map(|(it, path)| Backend { service: it.service, route: Route { path, ..it.route.clone() } }),
        );
    }
    all
}

/// Marks the routers whose forward authentication asks a URL that is not the swarm's. False if there is none.
fn give_up_unanswered(routers: &mut [Router<'_>]) -> bool {
    let all = of_all_hosts(routers, &mut Report::default());
    let mut has_changed = false;
    for router in routers {
        let by_url = router.chain().filter(|chain| chain.auth_route.is_none());
        let auth = by_url.and_then(|chain| chain.route.forward_auth.as_ref());
        if let Some(ForwardAuth { url, .. }) = auth.filter(|auth| answering(auth, &all).is_none()) {
            router.action =
                Action::Untranslatable(format!("its forwardAuth asks {url}, which no open route serves"));
            has_changed = true;
        }
    }
    has_changed
}

/// Whether a router without TLS has the same tasks as the routes to which its requests are redirected.
fn is_served_with_tls(router: &Router<'_>, all: &[Backend<'_>]) -> bool {
    let Action::Serve(service, _) = router.action else { return false };
    let is_served =
        |host| all.iter().any(|it| it.route.host == host && it.service == service && it.route.forwards());
    !router.has_tls && router.rule.hosts().all(is_served)
}

/// The service that is asked. A wildcard does not count: the name may lead out of the swarm.
pub(super) fn answering<'s>(auth: &ForwardAuth, all: &[Backend<'s>]) -> Option<&'s str> {
    let (Backend { service, route }, path) = covering(auth, all)?;
    ((route.internal || route.path == path) && route.forwards() && !route.asks_for_credentials())
        .then_some(service)
}

/// The route to which the URL belongs, and the URL's path.
fn covering<'a, 's>(auth: &ForwardAuth, all: &'a [Backend<'s>]) -> Option<(&'a Backend<'s>, String)> {
    let (host, target) = auth.place();
    let path = target.split('?').next()?.trim_end_matches('/');
    let found = all.iter().filter(|it| it.route.host == host && it.route.covers(path));
    Some((found.max_by_key(|it| it.route.path.len())?, path.to_owned()))
}

/// Pairs of services. The second is not guarded as it was until the first is deployed.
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
