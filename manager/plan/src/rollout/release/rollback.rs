//! Finds the spec to which the rollback of one service returns.

use std::collections::BTreeSet;
use std::{fmt, slice};

use skep_model::{OperatorSettings, ReleaseCause, Service, ServiceSpec, StackRevision};
use skep_store::View;

use super::fallback::is_halted;
use super::restrictions::{bypassed_restriction, keep_restrictions, proven_restrictions, reopened_ports};
use super::rotations::{is_same_release, keep_rotations, keep_route_secrets};
use crate::rollout::obstacles::missing_reference;

/// What a rollback undoes only if it is told to.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct RollbackOptions {
    pub lift_restrictions: bool,
    /// Bring back contents that `secret update` has replaced.
    pub restore_secrets: bool,
}

#[derive(Clone, Debug, PartialEq)]
pub struct RollbackTarget {
    pub spec: ServiceSpec,
    /// The URLs and ports that keep a restriction which the earlier release did not have.
    pub still_restricted: BTreeSet<String>,
}

/// Why a rollback is refused.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum NoRollback {
    NoEarlierRelease,
    /// With the URLs and ports that it would open.
    OnlyRestrictions(BTreeSet<String>),
    /// With the explanation.
    BypassesRestriction(String),
    OnlyRotations,
    /// With the names of the secrets.
    OnlyRouteSecrets(BTreeSet<String>),
}

impl fmt::Display for NoRollback {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NoEarlierRelease => out.write_str("it has no earlier release"),
            Self::OnlyRestrictions(places) => write!(
                out,
                "that would only lift the restriction of {}. If you want that, add --lift-restrictions",
                Vec::from_iter(places.clone()).join(", ")
            ),
            Self::BypassesRestriction(why) => out.write_str(why),
            Self::OnlyRouteSecrets(names) => write!(
                out,
                "that would only change {}, and routes always use the current content of a secret. To change it, use skep secret update",
                Vec::from_iter(names.clone()).join(", ")
            ),
            Self::OnlyRotations => out.write_str(
                "that would only bring back the content of a secret that was replaced. If you want that, add --restore-secrets",
            ),
        }
    }
}

/// Where a user's rollback leads. It keeps the number of replicas, unless nothing else has ever changed.
///
/// # Errors
/// If there is nothing that it may undo.
pub fn rollback_target(
    view: &View,
    service: &Service,
    options: RollbackOptions,
) -> Result<RollbackTarget, NoRollback> {
    let is_other = |spec: &ServiceSpec| !spec.equals_apart_from_settings(&service.spec);
    if is_halted(service)
        && let Some(spec) = before_update(view, service).filter(is_other)
    {
        return Ok(RollbackTarget { spec, still_restricted: BTreeSet::new() });
    }
    let previous = service.previous_spec.as_deref().ok_or(NoRollback::NoEarlierRelease)?;
    let previous = previous.clone().with_data_protection_of(&service.spec);
    if !is_other(&previous) {
        // Scripts for Docker expect that this undoes a scaling.
        return Ok(RollbackTarget { spec: previous, still_restricted: BTreeSet::new() });
    }
    let mut spec = OperatorSettings::of(&service.spec).apply(previous);
    let route_secrets = keep_route_secrets(view, &mut spec);
    if !is_other(&spec) && !route_secrets.is_empty() {
        return Err(NoRollback::OnlyRouteSecrets(route_secrets));
    }
    if !options.restore_secrets {
        spec = keep_rotations(view, service, spec);
    }
    if !is_other(&spec) {
        return Err(NoRollback::OnlyRotations);
    }
    let mut still_restricted = BTreeSet::new();
    if !options.lift_restrictions {
        if let Some(why) = bypassed_in_stack(view, service, &spec) {
            return Err(NoRollback::BypassesRestriction(why));
        }
        still_restricted = keep_service_restrictions(view, service, &mut spec);
    }
    if is_other(&spec) {
        Ok(RollbackTarget { spec, still_restricted })
    } else {
        Err(NoRollback::OnlyRestrictions(still_restricted))
    }
}

/// Whether the service has its release from a rollback, so that `service rollback` would return to what that has left.
pub fn follows_rollback(service: &Service) -> bool {
    let releases = &service.releases;
    let mut all = releases.earlier.iter().chain([&releases.wanted]).map(|release| release.cause);
    all.rfind(|cause| matches!(cause, ReleaseCause::Update | ReleaseCause::Rollback))
        == Some(ReleaseCause::Rollback)
}

/// The command that takes the service back from a release that may be to blame. None if there is no such command.
pub fn rollback_advice(view: &View, service: &Service) -> Option<String> {
    let options = RollbackOptions::default();
    if follows_rollback(service) {
        return None;
    }
    let name = &service.spec.name;
    let is_other = |spec: &ServiceSpec| !is_same_release(view, spec, &service.spec);
    if let Some(stack) = service.spec.stack()
        && let Some(target) = crate::default_target(view, stack, options)
        && target
            .service(name)
            .and_then(|recorded| crate::recorded_spec(view, recorded))
            .is_none_or(|spec| is_other(&spec))
    {
        return Some(format!("skep stack rollback {stack}"));
    }
    is_other(&rollback_target(view, service, options).ok()?.spec)
        .then(|| format!("skep service rollback {name}"))
}

/// The command that ends a failed update. A service that is new in its stack has no release of its own to return to.
pub fn way_back(view: &View, service: &Service) -> String {
    let has_target = rollback_target(view, service, RollbackOptions::default()).is_ok();
    match rollback_advice(view, service) {
        Some(command) if !has_target => command,
        _ => format!("skep service rollback {}", service.spec.name),
    }
}

/// Whether a port of the `target` leads past a restriction of the service, or of another in its stack.
fn bypassed_in_stack(view: &View, service: &Service, target: &ServiceSpec) -> Option<String> {
    let stack = service.spec.stack();
    let release_in = |revision: &StackRevision, service: &Service| {
        let recorded = revision.service(&service.spec.name)?;
        view.release(recorded.id, recorded.spec_version)
    };
    for port in reopened_ports(&[proven_restrictions(service)], target) {
        // Without such a revision, every restriction may be newer than the port.
        let with_port = stack.and_then(|stack| {
            view.stack_revisions(stack).rfind(|revision| {
                release_in(revision, service)
                    .is_some_and(|release| release.spec.endpoint.ports.contains(port))
            })
        });
        let mut proven = vec![proven_restrictions(service)];
        let mut former_routes = target.routes.clone();
        let in_stack = stack.into_iter().flat_map(|stack| view.stack_services(stack));
        for other in in_stack.filter(|other| other.id != service.id) {
            proven.push(proven_restrictions(other));
            if let Some(release) = with_port.and_then(|revision| release_in(revision, other)) {
                former_routes.extend_from_slice(&release.spec.routes);
            }
        }
        if let Some(why) = bypassed_restriction(&proven, target, port, &former_routes) {
            return Some(why);
        }
    }
    None
}

/// A restricted route stays as it is if its URL would fall to a more open route of another service.
fn keep_service_restrictions(view: &View, service: &Service, spec: &mut ServiceSpec) -> BTreeSet<String> {
    let proven = proven_restrictions(service);
    let mut kept = keep_restrictions(&[proven], slice::from_mut(spec));
    for route in proven.routes.iter().filter(|route| route.is_restricted()) {
        let others = view.routes().filter(|(owner, _)| owner.id != service.id).map(|(_, other)| other);
        let wider = route.covering(others.chain(&spec.routes));
        if wider.is_some_and(|wider| !wider.has_same_name(route) && wider.is_more_open_than(route)) {
            kept.insert(route.url());
            spec.routes.push(route.clone());
        }
    }
    kept
}

/// What a failed update returns to. If it was a restart or a rotation, that is undone.
pub(crate) fn before_update(view: &View, service: &Service) -> Option<ServiceSpec> {
    let proven = view.release(service.id, service.proven);
    let before = match proven {
        Some(proven) if missing_reference(view, &proven.spec).is_none() => ServiceSpec::clone(&proven.spec),
        _ => keep_rotations(view, service, service.previous_spec.as_deref()?.clone()),
    };
    // With its own count of restarts, the tasks that the update has not reached can stay.
    let settings =
        OperatorSettings { restarts: before.task.force_update, ..OperatorSettings::of(&service.spec) };
    Some(settings.apply(before).with_data_protection_of(&service.spec))
}
