//! Removes the services that a deployment has pruned, once its release has succeeded.

use std::sync::Arc;

use skep_model::{
    Change, Kind, MountKind, ObjectKey, ReleaseState, Service, ServiceSpec, TaskState, Timestamp,
};
use skep_store::View;

use super::outcome::is_in_effect;
use super::record::released_services;
use crate::obstacles::taken_port;
use crate::reconciler::{Plan, Reconciler};
use crate::release::release_state;
use crate::runs::has_begun;
use crate::scheduler::{SuitableNodes, unmet, written_at};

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
            if must_go(view, service, now) || is_replaced(view, service) {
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
    let is_idle = || view.task_counts(service.id).running == 0 || changed(view, service).next().is_none();
    must_go(view, service, now) || (!service.spec.mode.is_job() && is_idle())
}

/// The services that have changed together with the pruning, or since.
fn changed<'v>(view: &'v View, pruned: &Service) -> impl Iterator<Item = &'v Arc<Service>> + use<'v> {
    let since = pruned.pruned;
    let all = released_services(view, pruned.spec.stack().unwrap_or_default());
    all.into_iter().filter(move |service| Some(written_at(view, service)) > since)
}

/// Whether the stack's deployment has succeeded, and these services still run. That may have been long ago.
fn is_replaced(view: &View, pruned: &Service) -> bool {
    let stack = pruned.spec.stack().unwrap_or_default();
    let deployment = view.stack_revisions(stack).rfind(|record| record.cause.is_whole());
    let can_take_over = |service: &Arc<Service>| match release_state(view, service) {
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
        && changed(view, pruned).all(can_take_over)
}

/// A job goes when its tasks have ended. Another service goes early if one that is about to start needs its data, ports or resources.
fn must_go(view: &View, pruned: &Service, now: Timestamp) -> bool {
    if pruned.spec.mode.is_job() {
        return !view.wanted_tasks(pruned.id).any(|task| has_begun(view, task));
    }
    let old = &pruned.spec;
    let needs_its_place = |new: &Arc<Service>| {
        let running = || view.wanted_tasks(new.id).filter(|task| task.status.state == TaskState::Running);
        let has_port =
            old.endpoint.ports.iter().any(|port| new.spec.endpoint.ports.iter().any(|it| it.clashes(port)));
        let is_shared = |place| {
            running().filter_map(|task| view.task_spec(task)).any(|it| written(it).any(|it| it == place))
        };
        let has_data = !new.spec.mode.is_job()
            && written(old).any(|place| written(&new.spec).any(|it| it == place) && !is_shared(place));
        let has_address = old.static_addresses().any(|own| new.spec.static_addresses().any(|it| it == own));
        let has_room = || {
            old.task.resources.reservations != Default::default()
                && view.task_counts(new.id).unplaced > 0
                && SuitableNodes::new(view, new.id, new.spec_version, &new.spec, now).are_full()
        };
        // A service gets all its ports or none.
        (has_port && running().next().is_some())
            || (unmet(view, new.id, new.spec_version, &new.spec).is_none()
                && (has_port || has_address || has_data || has_room()))
    };
    taken_port(view, Some(pruned.id), old).is_some() || changed(view, pruned).any(needs_its_place)
}

/// The volumes and paths of the host that it may write.
fn written(spec: &ServiceSpec) -> impl Iterator<Item = &str> {
    spec.task.container.mounts.iter().filter(|mount| !mount.read_only).filter_map(|mount| match &mount.kind {
        MountKind::Bind { source, .. } => Some(source.as_str()),
        MountKind::Volume(volume) => Some(volume.name.as_str()).filter(|name| !name.is_empty()),
        MountKind::Tmpfs { .. } => None,
    })
}
