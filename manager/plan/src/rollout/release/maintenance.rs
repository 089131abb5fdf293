//! Keeps URLs in maintenance when their routes change.

use skep_model::{Change, Route, Service};
use skep_store::View;

/// The changes that keep the stack's URLs in maintenance, whichever service has them after a deployment or rollback.
pub fn inherited_pauses(before: &View, after: &View, stack: &str) -> Vec<Change> {
    let old_services: Vec<&Service> = before.stack_services(stack).into_iter().map(|old| &**old).collect();
    if old_services.iter().all(|old| old.paused_routes.is_empty()) {
        return Vec::new();
    }
    let mut changes = Vec::new();
    for service in after.stack_services(stack) {
        let paused = service.routes().filter(|route| was_paused(&old_services, service, route));
        let paused_routes: Vec<String> = paused.map(Route::name).collect();
        if paused_routes.iter().any(|name| !service.paused_routes.contains(name)) {
            changes.push(Change::Update(Service { paused_routes, ..Service::clone(service) }.into()));
        }
    }
    changes
}

/// The names of the routes that are paused after a change of one service.
pub(super) fn paused_routes(view: &View, old: &Service, new: &Service) -> Vec<String> {
    let mut paused = new.paused_routes.clone();
    paused.retain(|name| new.routes().any(|route| route.name() == *name));
    for added in new.routes().filter(|route| !old.routes().any(|known| known.has_same_name(route))) {
        let stack = old.spec.stack().map(|stack| view.stack_services(stack)).unwrap_or_default();
        let old_services: Vec<&Service> = stack.into_iter().map(|other| &**other).chain([old]).collect();
        if was_paused(&old_services, new, added) && !paused.contains(&added.name()) {
            paused.push(added.name());
        }
    }
    paused
}

fn was_paused(old_services: &[&Service], service: &Service, route: &Route) -> bool {
    match route.covering(old_services.iter().flat_map(|old| old.routes())).map(Route::name) {
        Some(name) => old_services.iter().any(|old| old.paused_routes.contains(&name)),
        // A new name would lead past the maintenance page.
        None => {
            !route.internal && old_services.iter().any(|old| old.id == service.id && is_in_maintenance(old))
        }
    }
}

/// Whether all routes that lead visitors to the service are paused.
fn is_in_maintenance(service: &Service) -> bool {
    let mut public = service.routes().filter(|route| route.forwards() && !route.internal).peekable();
    public.peek().is_some() && public.all(|route| service.paused_routes.contains(&route.name()))
}
