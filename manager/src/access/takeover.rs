//! Keeps a deployment from adopting what a delegated stack has under the same name.
//!
//! Whoever deploys `shop` may create the secret `shop_eu_key` while there is no stack `shop_eu`. If an admin's deployment of
//! `shop_eu` later put its content there, `shop` could read it. This rule therefore holds for admins too.
//! Likewise, an internal route must not adopt a URL that such a stack's deployers have put in its `forward_auth`.

use skep_model::{Change, ForwardAuth, Object, Route, Service};
use skep_store::{Scratch, View};

use super::shared::name_of;
use super::stack_of;
use super::volumes::{overlap, patterns};

pub(super) fn check(view: &View, changes: &[Change]) -> Result<(), String> {
    for change in changes {
        let (Change::Create(new) | Change::Update(new)) = change else { continue };
        let Some((name, stack)) = name_of(new).zip(stack_of(new)) else { continue };
        let old = view.get(change.key());
        let former =
            old.as_ref().and_then(stack_of).filter(|former| *former != stack && is_delegated(view, former));
        let found = match (former, new) {
            (Some(former), _) => Some((format!("{} {name}", change.key().kind().word()), former.to_owned())),
            (None, Object::Service(service)) => of_service(view, stack, service, old.is_none()),
            _ => None,
        };
        if let Some((what, owner)) = found {
            return Err(format!(
                "stack {stack} cannot take over {what}: it belongs to stack {owner}, whose deployers could then reach it. \
                 Use another name, or remove it from stack {owner} first"
            ));
        }
    }
    check_internal_routes(view, changes)
}

fn check_internal_routes(before: &View, changes: &[Change]) -> Result<(), String> {
    let has_routes = |object: &Object| matches!(object, Object::Service(it) if !it.spec.routes.is_empty());
    let affects_routes = |change: &Change| {
        matches!(change, Change::Create(new) | Change::Update(new) if has_routes(new))
            || before.get(change.key()).is_some_and(|old| has_routes(&old))
    };
    if !changes.iter().any(affects_routes) {
        return Ok(());
    }
    let mut scratch = Scratch::new(before.clone());
    scratch.apply(changes.iter().cloned());
    let after = scratch.view();
    for (service, route) in after.routes() {
        let Some((auth, stack)) = route.forward_auth.as_ref().zip(service.spec.stack()) else { continue };
        let is_hidden = |view| {
            lasting_route(view, auth)
                .is_some_and(|(owner, route)| route.internal && owner.spec.stack() != Some(stack))
        };
        let is_recorded =
            before.stack_access(stack).is_some_and(|it| it.auth_hosts.contains_key(&auth.place().0));
        // What they chose before format 10 has no record, but was public.
        let was_public = lasting_route(before, auth).is_some_and(|(_, route)| !route.internal);
        let is_choice_of_deployers = is_recorded || (was_public && is_delegated(before, stack));
        if is_choice_of_deployers && !is_hidden(before) && is_hidden(&after) {
            return Err(format!(
                "{} cannot become internal: service {} names it in its forward_auth, so the deployers of stack {stack} \
                 could still reach it. Give the internal route another host name, or change that forward_auth first",
                auth.url, service.spec.name
            ));
        }
    }
    Ok(())
}

/// The route that covers the URL once the pruned services and routes are gone.
fn lasting_route<'v>(view: &'v View, auth: &ForwardAuth) -> Option<(&'v Service, &'v Route)> {
    let (host, target) = auth.place();
    let path = target.split('?').next()?;
    let is_lasting = |service: &Service, route: &Route| {
        service.pruned.is_none() && service.spec.routes.iter().any(|wanted| wanted.has_same_name(route))
    };
    let routes = view.routes_of(&host).into_iter().map(|(service, route)| (&**service, route));
    routes
        .filter(|(service, route)| is_lasting(service, route) && route.covers(path))
        .max_by_key(|(_, route)| route.path.len())
}

fn is_delegated(view: &View, stack: &str) -> bool {
    view.stack_access(stack).is_some_and(|access| access.delegated)
}

/// A volume with another stack's prefix is shared on purpose; one with the own prefix is taken for new.
fn of_service(view: &View, stack: &str, service: &Service, is_new: bool) -> Option<(String, String)> {
    let (name, prefix) = (&service.spec.name, format!("{stack}_"));
    let volume = patterns(&service.spec).filter(|volume| volume.starts_with(&prefix)).find_map(|volume| {
        let stacks =
            volume.match_indices('_').filter_map(|(at, _)| volume.get(..at)).filter(|other| *other != stack);
        let mut owners = stacks.filter_map(|other| view.stack_access(other));
        let owner = owners.find(|other| other.volumes.iter().any(|own| overlap(own, &volume)))?;
        let granted = skep_model::Grant::new(skep_model::GrantKind::Volume, &volume);
        let is_granted = view.stack_access(stack).is_some_and(|own| own.allows(&granted));
        (!is_granted).then(|| (format!("volume {volume}"), owner.stack.clone()))
    });
    let mut others = name
        .match_indices('_')
        .filter_map(|(at, _)| name.get(..at))
        .filter(|other| is_new && *other != stack);
    let waits = |other: &&str| {
        is_delegated(view, other) && view.network_sharers(name).any(|it| it.spec.stack() == Some(other))
    };
    volume.or_else(|| others.find(waits).map(|other| (format!("the service name {name}"), other.to_owned())))
}
