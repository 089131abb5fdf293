//! Finds the spec to which a rollback returns.

use skep_model::{Service, ServiceSpec, TaskState};
use skep_store::View;

use super::slot::{Readiness, slots};
use super::staleness::{Staleness, is_interchangeable};

/// The previous spec, unless that was never rolled out and an earlier one still serves; none if there is no previous one.
///
/// Whether a task's node is connected does not matter: after a change of leader none is, for a moment.
pub fn fallback(view: &View, service: &Service) -> Option<ServiceSpec> {
    let (previous, staleness) = (service.rollback_spec()?, Staleness::new(view, service));
    let slots = slots(view, service, &staleness);
    // Updates leave out paused slots, so those may be several versions behind.
    let serving = slots.iter().filter(|slot| slot.readiness != Readiness::Paused).filter_map(|slot| {
        // If two run, the newer one has not proven itself yet.
        let running = slot.stale.iter().filter(|task| task.status.state == TaskState::Running);
        running.min_by_key(|task| task.spec_version)
    });
    let earlier = serving
        .max_by_key(|task| task.spec_version)
        .and_then(|task| view.task_spec(task))
        .filter(|spec| !is_interchangeable(spec, &previous));
    Some(earlier.map_or(previous, |spec| {
        ServiceSpec::clone(spec).scaled_like(&service.spec).protected_like(&service.spec)
    }))
}
