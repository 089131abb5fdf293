//! What a deployment says of its plan without being asked: the dangerous steps, and the changes by hand that it undoes.

use std::collections::BTreeSet;

use skep_manager::StackDeployed;
use skep_model::{ContentObject, Mount, Route, Service};
use skep_store::View;

use super::changes::data;
use super::steps::{StackServices, by_hand, service, with_names};

/// Looks only at what the deployment has named, because `after` may have the changes of other users.
pub fn deployment_warnings(before: &View, after: &View, stack: &str, done: &StackDeployed) -> Vec<String> {
    let last = before.stack_revisions(stack).rfind(|record| record.cause.sets_whole_stack());
    let deployed = last.map_or_else(StackServices::none, |record| StackServices::of(before, record));
    let mut warnings = Vec::new();
    for name in &done.updated {
        let Some((old, new)) = before.service_named(name).zip(after.service_named(name)) else { continue };
        let old_spec = with_names(before, &old.spec);
        let mut step =
            service(before, name, Some(&old_spec), Some(&with_names(after, &new.spec_after_success())));
        by_hand(before, &mut step, deployed.get(name), Some(&old_spec));
        let mut undone = BTreeSet::new();
        for change in step.changes.iter().filter(|it| it.by_hand && it.item != skep_model::STOPPED_LABEL) {
            undone.insert(match (change.field.as_str(), &change.before, &change.after) {
                ("deploy.replicas", Some(from), Some(to)) => format!("replicas {from} -> {to}"),
                (field, ..) => format!("{field} {}", change.item).trim_end().to_owned(),
            });
        }
        if !undone.is_empty() {
            step.dangers
                .push(format!("This undoes a change made by hand: {}.", Vec::from_iter(undone).join(", ")));
        }
        warnings.extend(step.all_dangers().map(|danger| format!("service {name}: {danger}")));
    }
    for name in done.updated.iter().chain(&done.created).chain(&done.removed) {
        warnings
            .extend(of_service(before, after, name).iter().map(|danger| format!("service {name}: {danger}")));
    }
    // What the file does not show about its data.
    for service in done.created.iter().chain(&done.updated).filter_map(|name| after.service_named(name)) {
        let mut notes = super::volumes::written_anonymous(after, service);
        notes.extend(super::volumes::needed_for_failover(service));
        if service.spec.follows_compose() && after.node_count() > 1 {
            notes.extend(super::volumes::separate(after, service));
        }
        warnings.extend(notes.iter().map(|note| format!("service {}: {note}", service.spec.name)));
    }
    warnings.extend(updated_for_contents(before, after, done));
    for name in &done.secrets.updated {
        let undone = before.secret_named(name).and_then(|old| undone_rotation("secret", old));
        warnings.extend(undone.map(|danger| format!("secret {name}: {danger}")));
    }
    for name in &done.configs.updated {
        let undone = before.config_named(name).and_then(|old| undone_rotation("config", old));
        warnings.extend(undone.map(|danger| format!("config {name}: {danger}")));
    }
    warnings
}

/// A secret or config has one content for the whole stack, so its change also reaches the services that a deployment leaves out.
fn updated_for_contents(before: &View, after: &View, done: &StackDeployed) -> Vec<String> {
    let contents = |view: &View, name: &str| {
        view.service_named(name).map(|service| Vec::from_iter(service.spec.contents()))
    };
    let updated = done.kept.iter().filter(|name| contents(before, name) != contents(after, name));
    updated
        .map(|name| {
            format!("service {name}: It is updated too, because one of its secrets or configs has changed.")
        })
        .collect()
}

/// The danger of giving a secret or config new content.
pub(super) fn undone_rotation<I>(kind: &str, old: &ContentObject<I>) -> Option<String> {
    (old.last_rotation() == old.latest())
        .then(|| format!("Its file replaces the content that skep {kind} update has set."))
}

/// The dangers of a service's change that depend on the rest of its stack.
pub(super) fn of_service(before: &View, after: &View, name: &str) -> Vec<String> {
    let old = before.service_named(name);
    let new = after.service_named(name);
    let Some(stack) = old.or(new).and_then(|it| it.spec.stack()) else { return Vec::new() };
    let mut dangers = Vec::new();
    for route in old.iter().flat_map(|old| old.served_routes()).filter(|route| route.is_restricted()) {
        let lasting = after.stack_services(stack).into_iter().filter(|it| it.pruned.is_none());
        if route
            .covering(lasting.flat_map(|it| &it.spec.routes))
            .is_some_and(|next| next.is_more_open_than(route))
        {
            dangers.push(format!("{} loses a restriction.", route.url()));
        }
    }
    for route in new.iter().flat_map(|new| &new.spec.routes) {
        let served = before.stack_services(stack).into_iter().flat_map(|service| service.served_routes());
        dangers.extend(route.covering(served).into_iter().flat_map(|former| lost_protection(former, route)));
    }
    for route in new.iter().flat_map(|new| &new.paused_routes) {
        if old.is_none_or(|old| !old.paused_routes.contains(route)) {
            dangers.push(format!("{route} is in maintenance, until: skep route resume {route}"));
        }
    }
    if let Some((old, new)) = old.zip(new) {
        dangers.extend(cut_off_dependant(before, old, new));
        dangers.extend(unguarded_alias(old, new));
        dangers.extend(unguarded_port(old, new));
    }
    if let (None, Some(new)) = (old, new) {
        dangers.extend(second_writer(after, stack, new));
    }
    if let Some((old, new)) = old.zip(new)
        && old.spec.task.container.image != new.spec.task.container.image
        && let Some(other) = unawaited_migration(after, stack, new)
    {
        dangers.push(format!("It has the image of {other}, but does not wait for its pre_start steps: add that service to depends_on."));
    }
    dangers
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

/// A service that was renamed in the file also runs on under its old name, unless it is pruned. And a second stack from the same
/// directory has the same paths. No database survives that.
fn second_writer(view: &View, stack: &str, new: &Service) -> Option<String> {
    let file = &view.stack_named(stack)?.spec;
    let container = &new.spec.task.container;
    let is_other_self = |other: &Service| {
        let theirs = &other.spec.task.container;
        let is_shared = |mount: &Mount| {
            let is_in_project =
                mount.bind_source().is_some_and(|source| new.spec.relative_path_of(source).is_some());
            let place = data(&new.spec, &mount.target);
            !mount.read_only
                && place.is_some()
                && place == data(&other.spec, &mount.target)
                && (is_in_project || !mount.is_of_system())
        };
        other.pruned.is_none()
            && (&theirs.command, &theirs.entrypoint) == (&container.command, &container.entrypoint)
            && container.mounts.iter().any(is_shared)
            && file.services.iter().all(|listed| listed.name != other.spec.name)
    };
    if let Some(old) = view.stack_services(stack).into_iter().find(|other| is_other_self(other)) {
        return Some(format!(
            "It writes to the same data as {}, which keeps running. If you have renamed that, use --prune.",
            old.spec.name
        ));
    }
    let has_twin = view.services().any(|other| is_other_self(other) && other.spec.has_same_image(&new.spec));
    has_twin.then(|| "It runs the same program on the same data as a service of another stack. A database needs its own directory or volume.".into())
}

/// A service that depends on this one gets its own new networks only afterwards.
fn cut_off_dependant(before: &View, old: &Service, new: &Service) -> Option<String> {
    let reaches = |client: &Service, server: &Service| {
        client
            .spec
            .task
            .networks
            .iter()
            .any(|own| server.spec.task.networks.iter().any(|theirs| theirs.target == own.target))
    };
    let is_cut_off = |other: &Service| {
        other.spec.depends_on.iter().any(|entry| entry.service == old.spec.name)
            && reaches(other, old)
            && !reaches(other, new)
    };
    let dependant = before.stack_services(old.spec.stack()?).into_iter().find(|other| is_cut_off(other))?;
    Some(format!(
        "The running tasks of {} will not reach it. To avoid that, remove the old network in a later deployment.",
        dependant.spec.name
    ))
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

/// A restriction belongs to one host name, so a further name leads past it.
fn unguarded_alias(old: &Service, new: &Service) -> Option<String> {
    let routes = &new.spec.routes;
    for alias in routes.iter().filter(|route| old.routes().all(|known| known.host != route.host)) {
        for guarded in
            routes.iter().filter(|route| route.is_restricted() && route.path.len() > alias.path.len())
        {
            let same_page = Route { host: alias.host.clone(), ..guarded.clone() };
            if same_page
                .covering(routes)
                .is_some_and(|taken| taken.forwards() && taken.port == guarded.port && !taken.is_restricted())
            {
                return Some(format!(
                    "{} is open, although {} is restricted.",
                    same_page.url(),
                    guarded.url()
                ));
            }
        }
    }
    None
}

/// Another service with the same image, whose steps are about to run while this one gets the new code anyway.
fn unawaited_migration<'v>(view: &'v View, stack: &str, service: &Service) -> Option<&'v str> {
    let is_unawaited = |other: &Service| {
        other.awaited_steps().is_some()
            && other.spec.task.container.image == service.spec.task.container.image
            && service.spec.pre_start.is_empty()
            && !skep_manager::depends_on(view, service, other)
            && !skep_manager::depends_on(view, other, service)
    };
    Some(&view.stack_services(stack).into_iter().find(|other| is_unawaited(other))?.spec.name)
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
