//! Finds the release that has worked: the one that runs while a newer one waits, and to which a rollback returns.

use std::collections::BTreeSet;
use std::sync::Arc;

use skep_model::{Service, ServiceSpec, TaskState};
use skep_store::View;

use super::slot::{Readiness, slots};
use super::staleness::{Staleness, is_interchangeable};

/// The release before the current one: the previous spec, unless that was never rolled out and an earlier one still
/// serves. None if there is no previous one.
pub fn fallback(view: &View, service: &Service) -> Option<ServiceSpec> {
    let previous = service.rollback_spec()?;
    let earlier = serving(view, service, |spec| !spec.is_same_release(&service.spec));
    Some(
        earlier
            .filter(|spec| !is_interchangeable(spec, &previous))
            .map_or(previous, |spec| as_now(service, spec)),
    )
}

/// What a failed update goes back to. For a restart, that is the same release.
pub(super) fn before_update(view: &View, service: &Service) -> Option<ServiceSpec> {
    let replaced = || {
        let staleness = Staleness::new(view, service);
        let old = view.service_tasks(service.id).filter(|task| task.is_given() && staleness.is_stale(task));
        view.task_spec(old.max_by_key(|task| task.spec_version)?)
    };
    match serving(view, service, |_| true).or_else(replaced) {
        Some(spec) if spec.is_same_release(&service.spec) => Some(as_now(service, spec)),
        _ => fallback(view, service),
    }
}

/// The spec version of the previous release, for as long as the current one waits for its `pre_start` steps.
pub(crate) fn proven_version(view: &View, service: &Service) -> Option<u64> {
    // The tasks of a job belong to one run.
    let steps = service.awaited_steps().filter(|_| !service.spec.mode.is_job())?;
    let previous = service.previous_spec.as_ref()?;
    let proven = view.service_revisions(service.id).filter(|it| it.spec_version < steps.version);
    let proven =
        proven.filter(|it| it.spec.is_same_release(previous) && !it.spec.is_same_release(&service.spec));
    proven.map(|it| it.spec_version).max()
}

/// The newest of the older specs that still serve. Whether a task's node is connected does not matter: after a change of
/// leader none is, for a moment.
fn serving<'v>(
    view: &'v View,
    service: &Service,
    counts: impl Fn(&ServiceSpec) -> bool,
) -> Option<&'v Arc<ServiceSpec>> {
    let slots = slots(view, service, &Staleness::new(view, service));
    // Updates leave out paused slots, so those may be several versions behind.
    let versions = slots.iter().filter(|slot| slot.readiness != Readiness::Paused).filter_map(|slot| {
        // If two run, the newer one has not proven itself yet.
        let running = slot.stale.iter().filter(|task| task.status.state == TaskState::Running);
        running.map(|task| task.spec_version).min()
    });
    let versions = BTreeSet::from_iter(versions).into_iter().rev();
    versions.filter_map(|version| Some(&view.revision(service.id, version)?.spec)).find(|spec| counts(spec))
}

fn as_now(service: &Service, spec: &ServiceSpec) -> ServiceSpec {
    spec.clone().scaled_like(&service.spec).protected_like(&service.spec)
}
