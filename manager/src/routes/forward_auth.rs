//! Finds out whether the route that a `forward_auth` names can answer.

use skep_model::{Check, Finding, Route};
use skep_store::View;

use super::state::route_for;
use super::table::backends;

/// Why all requests of this route get 503.
pub(super) fn problem(view: &View, route: &Route) -> Option<Finding> {
    let auth = route.forward_auth.as_ref()?;
    let (host, target) = auth.place();
    let internal =
        format!("give the authentication service a route like {{url: http://{host}, internal: true}}");
    let (cause, fix) = match route_for(view, &host, target.split('?').next()?) {
        None => (format!("{} has no route", auth.url), internal),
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
