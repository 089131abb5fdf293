//! Recognises programs that are meant to run once: migrations, seeds, and jobs without a schedule.

use skep_model::{
    DependencyCondition, NodeState, OneTimeRun, RestartCondition, RunResult, Service, ServiceMode,
    ServiceSpec, Task, TaskError, TaskState,
};
use skep_store::View;

use super::rotations::with_rotated_secrets;
use crate::orchestration::runs::result_of_run;
use crate::rollout::update::{is_interchangeable, may_have_stale_tasks};
use crate::tasks::slots::in_same_slot;

/// Whether it is no job, but is meant to end, and another service of its stack waits for that.
pub(crate) fn is_migration(view: &View, spec: &ServiceSpec) -> bool {
    let Some(stack) = spec.stack() else { return false };
    may_end(spec)
        && is_migration_among(spec, view.stack_services(stack).into_iter().map(|service| &*service.spec))
}

/// Whether it is a migration of a stack with these specs.
pub fn is_migration_among<'s>(spec: &ServiceSpec, stack: impl Iterator<Item = &'s ServiceSpec>) -> bool {
    let mut dependencies = stack.flat_map(|other| &other.depends_on);
    may_end(spec)
        && dependencies.any(|dependency| {
            dependency.service == spec.name
                && dependency.condition == DependencyCondition::CompletedSuccessfully
        })
}

/// Whether its program is known to be meant to end. That of a seed is known only when it has.
pub fn runs_once(view: &View, service: &Service) -> bool {
    let is_marked = service.releases.wanted.run != OneTimeRun::None;
    is_marked
        || (service.spec.mode.is_job() && service.spec.schedule.is_none())
        || is_migration(view, &service.spec)
        || has_finished(view, service)
}

/// Whether its wanted release has run to a good end. A global job never has: it runs on each node that joins.
pub(crate) fn has_finished(view: &View, service: &Service) -> bool {
    let spec = &service.spec;
    if service.is_finished() {
        return true;
    }
    if matches!(spec.mode, ServiceMode::ReplicatedJob { .. }) && spec.schedule.is_none() {
        return result_of_run(view, service).is_some_and(|(result, _)| result == RunResult::Succeeded);
    }
    // A server that has ended is down, whatever its exit code.
    may_end(spec)
        && !spec.uses_ingress()
        && view.task_counts(service.id).complete > 0
        && view.wanted_tasks(service.id).all(|task| task.status.state == TaskState::Complete)
        && !may_have_stale_tasks(view, service)
}

/// Why this task must wait, if it would repeat a migration that is not to be restarted and may still be running on a node that
/// is down. When that node returns, it keeps its task.
pub(crate) fn lost_run(view: &View, next: &Task) -> Option<TaskError> {
    let spec = view.task_spec(next)?;
    if spec.task.restart.condition != RestartCondition::None || !is_migration(view, spec) {
        return None;
    }
    in_same_slot(view, next).find_map(|old| {
        let node = view.node(old.node?)?;
        let may_still_run = node.status.state == NodeState::Down
            && old.desired == TaskState::Shutdown
            && matches!(old.status.state, TaskState::Starting | TaskState::Running);
        if !may_still_run {
            return None;
        }
        let rotated = |spec: &ServiceSpec| with_rotated_secrets(view, spec.clone());
        let is_repeat = is_interchangeable(&rotated(view.task_spec(old)?), &rotated(spec));
        let host = node.description.hostname.clone();
        is_repeat.then(|| TaskError::RunLost { host, service: spec.name.clone() })
    })
}

fn may_end(spec: &ServiceSpec) -> bool {
    matches!(spec.mode, ServiceMode::Replicated { .. })
        && spec.task.restart.condition != RestartCondition::Any
}
