//! Finds out whether the route that a `forward_auth` names can answer.

use std::sync::Arc;

use skep_model::{Check, Finding, Route, Service};
use skep_store::View;

use super::state::route_for;
use super::table::backends;

/// The route that is asked: an internal one that covers the URL, or one with just that URL. The proxy chooses alike.
pub(crate) fn asked_route<'v>(
    view: &'v View,
    host: &str,
    target: &str,
) -> Option<(&'v Arc<Service>, &'v Route)> {
    let path = target.split('?').next()?.trim_end_matches('/');
    route_for(view, host, path)
        .filter(|(_, route)| route.host == host && (route.internal || route.path == path))
}

/// Why all requests of this route get 503. The view must have all stacks.
pub fn forward_auth_problem(view: &View, route: &Route) -> Option<Finding> {
    let auth = route.forward_auth.as_ref()?;
    let (host, target) = auth.place();

    let (cause, fix) = match asked_route(view, &host, &target) {
        None => (format!("no route has exactly the URL {}, and no internal route covers it", auth.url),
  "give the authentication service a route like {url: http://auth.internal, internal: true}, and name a URL below that".into()),
        Some((_, asked)) if !asked.forwards() || asked.asks_for_credentials() => (
            format!("the route {} has a redirect, deny, basic_auth or forward_auth of its own", asked.name()),
            "name another route of the authentication service, such as one with internal: true".into(),
        ),
        Some((service, asked)) if service.paused_routes.contains(&asked.name()) => {
            (format!("the route {} is paused", asked.name()), format!("skep route resume {}", asked.name()))
        }
        Some((service, asked)) if backends(view, service, asked).is_empty() => {
            (format!("no task of {} is ready", service.spec.name), format!("skep why {}", service.spec.name))
        }
        Some(_) => return None,
    };
    let finding = Finding::fault(
        Check::Services,
        format!("the forward_auth of {} cannot approve requests", route.name()),
    );
    Some(finding.cause(cause).fix(fix).at(route.name()).about("forward_auth"))
}
