//! Finds the spec to which a rollback returns.

use skep_model::{Service, ServiceSpec, Task, TaskState};
use skep_store::View;

use super::staleness::{Staleness, is_interchangeable};
use crate::slots::takes_tasks;

/// The previous spec, unless that was never rolled out and an earlier one still serves; none if there is no previous one.
pub fn fallback(view: &View, service: &Service) -> Option<ServiceSpec> {
    let (previous, staleness) = (service.rollback_spec()?, Staleness::new(view, service));
    // Updates leave out the tasks on paused nodes.
    let is_active =
        |task: &Task| task.node.and_then(|node| view.node(node)).is_some_and(|node| takes_tasks(node));
    let old = view.wanted_tasks(service.id).filter(|task| staleness.is_stale(task) && is_active(task));
    let serving =
        old.filter(|task| task.status.state == TaskState::Running).max_by_key(|task| task.spec_version);
    let earlier =
        serving.and_then(|task| view.task_spec(task)).filter(|spec| !is_interchangeable(spec, &previous));
    Some(earlier.map_or(previous, |spec| ServiceSpec::clone(spec).scaled_like(&service.spec)))
}
