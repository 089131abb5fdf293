//! Removes the services that a deployment has pruned, once its release has succeeded.

use std::sync::Arc;

use skep_model::{
    Change, Kind, MountKind, ObjectKey, ReleaseState, Route, Service, ServiceSpec, Task, TaskState, Timestamp,
};
use skep_store::View;

use super::outcome::is_in_effect;
use super::record::released_services;
use crate::orchestration::runs::is_job_under_way;
use crate::placement::scheduler::{SuitableNodes, unmet_dependency, written_at};
use crate::rollout::obstacles::taken_port;
use crate::rollout::web_ports::{brings_back_web_server, is_web_port, proxies_have_web_ports};
use crate::rounds::reconciler::{Plan, Reconciler};
use crate::tasks::slots::is_stopped;

/// Runs after the steps and before the scheduler, so that a service is gone before another gets its data.
#[derive(Clone, Copy, Debug, Default)]
pub struct Pruning;

impl Reconciler for Pruning {
    fn name(&self) -> &'static str {
        "pruning"
    }

    fn watches(&self) -> &'static [Kind] {
        &[Kind::Service, Kind::Task, Kind::Node, Kind::StackRevision]
    }

    fn plan(&self, view: &View, now: Timestamp) -> Plan {
        let mut plan = Plan::default();
        for service in view.services().filter(|service| service.pruned.is_some()) {
            // One that has had tasks is not given up because their nodes are lost.
            let only_waited_for_step = || {
                has_nothing_to_keep(view, service)
                    && !view.service_tasks(service.id).any(|task| task.is_assigned())
            };
            if runs_step(view, service) {
                continue;
            }
            if must_go(view, service, now) || only_waited_for_step() || is_replaced(view, service) {
                plan.group([Change::Remove {
                    key: ObjectKey::Service(service.id),
                    version: service.meta.version,
                }]);
            }
        }
        plan
    }
}

/// Whether a pruned service has nothing to wait for. `view` is the state after its deployment.
pub fn is_pruned_at_once(view: &View, service: &Service, now: Timestamp) -> bool {
    let is_only_change = !service.spec.mode.is_job() && changed_since_pruning(view, service).next().is_none();
    !runs_step(view, service)
        && (is_only_change || has_nothing_to_keep(view, service) || must_go(view, service, now))
}

/// Whether a service that a rollback removes has to serve until the `restored` specs run: they take over its URLs, or their
/// present versions depend on it. Nothing that the rollback closes or restricts stays open for that.
pub(super) fn is_needed_during_rollback(view: &View, added: &Service, restored: &[ServiceSpec]) -> bool {
    if added.spec.mode.is_job() || !added.may_take_over() || runs_step(view, added) {
        return false;
    }
    let stays_open = |route: &Route| {
        let restored_routes = || restored.iter().flat_map(|spec| &spec.routes);
        route.covering(restored_routes()).is_some_and(|next| !route.is_more_open_than(next))
    };
    let mut present = restored.iter().filter_map(|spec| view.service_named(&spec.name));
    let is_used = added.has_routes() || present.any(|other| crate::depends_on(view, other, added));
    is_used
        && added.spec.endpoint.ports.is_empty()
        && (added.routes().all(stays_open) || brings_back_web_server(view, restored))
}

/// Whether one of its `pre_start` steps is at work. Half a migration is worse than a whole one.
pub(super) fn runs_step(view: &View, service: &Service) -> bool {
    view.wanted_tasks(service.id.steps()).any(|task| is_job_under_way(view, task))
}

/// The pruned service whose step another one's wanted release has to wait for, because it takes over its data, ports or addresses.
pub(crate) fn migrating_predecessor<'v>(view: &'v View, new: &Service) -> Option<&'v Arc<Service>> {
    if new.proven == new.spec_version || new.pruned.is_some() {
        return None;
    }
    let proven = view.release(new.id, new.proven);
    let is_taken_over = |old: &ServiceSpec| {
        let is_shared = |place| proven.is_some_and(|proven| writes_to(&proven.spec, place));
        writable_places(old).any(|place| writes_to(&new.spec, place) && !is_shared(place))
            || has_same_port(old, &new.spec)
            || has_same_address(old, &new.spec)
    };
    let mut stack = view.stack_services(new.spec.stack()?).into_iter();
    stack.find(|old| old.pruned.is_some() && runs_step(view, old) && is_taken_over(&old.spec))
}

/// Whether it does not serve, and has no release that could. One that is stopped or restarting outlasts a failed deployment.
fn has_nothing_to_keep(view: &View, service: &Service) -> bool {
    let has_started =
        |task: &Arc<Task>| matches!(task.status.state, TaskState::Starting | TaskState::Running);
    let has_worked = service.proven != 0 || service.releases.wanted.state == ReleaseState::Proven;
    !service.spec.mode.is_job()
        && !has_worked
        && !is_stopped(service)
        && !view.wanted_tasks(service.id).any(has_started)
}

/// The services that have changed together with the pruning, or since.
fn changed_since_pruning<'v>(
    view: &'v View,
    pruned: &Service,
) -> impl Iterator<Item = &'v Arc<Service>> + use<'v> {
    let since = pruned.pruned;
    let all = released_services(view, pruned.spec.stack().unwrap_or_default());
    all.into_iter().filter(move |service| Some(written_at(view, service)) > since)
}

/// Whether the stack's deployment has succeeded, and these services still run. That may have been long ago.
fn is_replaced(view: &View, pruned: &Service) -> bool {
    let stack = pruned.spec.stack().unwrap_or_default();
    let deployment = view.stack_revisions(stack).rfind(|record| record.cause.sets_whole_stack());
    // One that may be its successor was deployed to run, and has been stopped by hand since.
    let is_interrupted = |service: &Service| {
        let recorded = deployment.and_then(|record| record.service(&service.spec.name));
        is_stopped(service)
            && service.meta.created_at > pruned.meta.created_at
            && recorded.is_some_and(|recorded| recorded.watched && recorded.replicas.unwrap_or(0) > 0)
    };
    let can_take_over = |service: &Arc<Service>| match service.releases.wanted.state {
        _ if is_interrupted(service) => false,
        ReleaseState::Proven if service.spec.mode.is_job() || service.is_finished() => true,
        ReleaseState::Proven => {
            let counts = view.task_counts(service.id);
            counts.running + counts.complete > 0 || counts.slots == 0
        }
        ReleaseState::Idle | ReleaseState::Unhealthy => true,
        _ => false,
    };
    !pruned.spec.mode.is_job()
        && deployment.is_some_and(|record| is_in_effect(view, record))
        && changed_since_pruning(view, pruned).all(can_take_over)
}

/// A job goes when its tasks have ended. Another service goes early if one that is about to start needs its data, ports or resources.
fn must_go(view: &View, pruned: &Service, now: Timestamp) -> bool {
    if pruned.spec.mode.is_job() {
        return !view.wanted_tasks(pruned.id).any(|task| is_job_under_way(view, task));
    }
    let old = &pruned.spec;
    let needs_its_place = |new: &Arc<Service>| {
        let running = || view.wanted_tasks(new.id).filter(|task| task.status.state == TaskState::Running);
        let needs_port = has_same_port(old, &new.spec);
        let is_shared =
            |place| running().filter_map(|task| view.task_spec(task)).any(|spec| writes_to(spec, place));
        let needs_data = !new.spec.mode.is_job()
            && specs_in_use(view, pruned)
                .flat_map(writable_places)
                .any(|place| writes_to(&new.spec, place) && !is_shared(place));
        let needs_address = has_same_address(old, &new.spec);
        let needs_room = || {
            old.task.resources.reservations != Default::default()
                && view.task_counts(new.id).unplaced > 0
                && SuitableNodes::new(view, new.id, new.spec_version, &new.spec, now).are_full()
        };
        // A service gets all its ports or none.
        (needs_port && running().next().is_some())
            || (unmet_dependency(view, new.id, new.spec_version, &new.spec).is_none()
                && (needs_port || needs_address || needs_data || needs_room()))
    };
    taken_port(view, Some(pruned.id), old).is_some()
        || (old.endpoint.ports.iter().any(is_web_port) && proxies_have_web_ports(view))
        || changed_since_pruning(view, pruned).any(needs_its_place)
}

/// The specs that its tasks have or may get. During an update, and after one that has failed, that is not only the wanted one.
fn specs_in_use<'v>(view: &'v View, service: &'v Service) -> impl Iterator<Item = &'v ServiceSpec> {
    let versions = view.wanted_versions(service.id).map(|(version, _)| version).chain([service.proven]);
    let releases = versions.filter_map(|version| view.release(service.id, version));
    releases.map(|release| &*release.spec).chain([&*service.spec])
}

fn has_same_port(old: &ServiceSpec, new: &ServiceSpec) -> bool {
    old.endpoint.ports.iter().any(|port| new.endpoint.ports.iter().any(|wanted| wanted.clashes(port)))
        || (!old.routes.is_empty() && new.endpoint.host_ports().any(is_web_port))
}

fn has_same_address(old: &ServiceSpec, new: &ServiceSpec) -> bool {
    old.static_addresses().any(|address| new.static_addresses().any(|wanted| wanted == address))
}

fn writes_to(spec: &ServiceSpec, place: &str) -> bool {
    writable_places(spec).any(|writable| writable == place)
}

/// The volumes and paths of the host that it may write.
fn writable_places(spec: &ServiceSpec) -> impl Iterator<Item = &str> {
    spec.task.container.mounts.iter().filter(|mount| !mount.read_only).filter_map(|mount| match &mount.kind {
        MountKind::Bind { source, .. } => Some(source.as_str()),
        MountKind::Volume(volume) => Some(volume.name.as_str()).filter(|name| !name.is_empty()),
        MountKind::Tmpfs { .. } => None,
    })
}
