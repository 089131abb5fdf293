//! Checks whether a service's `pre_start` steps have succeeded, and the services that it depends on are ready
//! (`depends_on`). Until then, the scheduler gives the service's tasks no node.

use std::sync::Arc;

use skep_model::{Dependency, DependencyCondition, ServiceId, ServiceMode, ServiceSpec, Task, TaskState};
use skep_store::View;

use super::group::Text;
use crate::update::{Staleness, is_interchangeable};

/// The reason why tasks of this spec must not start yet; none if they may.
///
/// Once a task like these has run, dependencies are no longer checked. Otherwise a restart could fail
/// because of another service that has a problem at that moment, and one failure could spread to all
/// dependent services.
pub(crate) fn unmet(view: &View, service: ServiceId, version: u64, spec: &ServiceSpec) -> Option<Text> {
    let steps = view.service(service).and_then(|service| service.pre_start.as_deref());
    if let Some(steps) = steps.filter(|it| it.holds_tasks && !it.has_succeeded() && version >= it.version) {
        return Some(steps.to_string().into());
    }
    if spec.depends_on.is_empty() {
        return None;
    }
    let is_alike = |other: &ServiceSpec| is_interchangeable(other, spec);
    let alike = view
        .service_revisions(service)
        .filter(|other| other.spec_version == version || is_alike(&other.spec));
    let alike: Vec<u64> = alike.map(|other| other.spec_version).collect();
    if view.service_tasks(service).any(|task| alike.contains(&task.spec_version) && has_run(task)) {
        return None;
    }
    let text = spec.depends_on.iter().find_map(|dependency| missing(view, dependency))?;
    Some(text.into())
}

/// The message for a dependency that is not ready; none if it is ready.
fn missing(view: &View, dependency: &Dependency) -> Option<String> {
    let name = &dependency.service;
    let Some(service) = view.service_named(name) else {
        return dependency.required.then(|| format!("waiting for service {name}, which does not exist"));
    };
    let counts = view.task_counts(service.id);
    let (ready, what) = match dependency.condition {
        DependencyCondition::Started => {
            (view.service_tasks(service.id).any(|task| has_started(task)), "start")
        }
        // A task with a health check counts as running only after its first success.
        DependencyCondition::Healthy => (counts.running > 0, "be healthy"),
        DependencyCondition::CompletedSuccessfully => {
            let wanted = match service.spec.mode {
                ServiceMode::ReplicatedJob { total_completions, .. } => total_completions,
                _ => u64::from(counts.slots).max(1),
            };
            // What a task of the version before has completed is not what is awaited.
            let staleness = Staleness::new(view, service);
            let is_done =
                |task: &&Arc<Task>| task.status.state == TaskState::Complete && !staleness.is_stale(task);
            let done = || view.wanted_tasks(service.id).filter(is_done).count() as u64;
            (u64::from(counts.complete) >= wanted && done() >= wanted, "complete successfully")
        }
    };
    (!ready).then(|| format!("waiting for service {name} to {what}"))
}

fn has_started(task: &Task) -> bool {
    task.status.state == TaskState::Starting || has_run(task)
}

pub(crate) fn has_run(task: &Task) -> bool {
    task.status.state == TaskState::Running
        || task.timeline.iter().any(|(state, _)| *state == TaskState::Running)
}
