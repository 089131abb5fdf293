//! Recognises programs that are meant to run once: migrations, seeds, and jobs without a schedule.

use skep_model::{
    DependencyCondition, OneTimeRun, RestartCondition, RunResult, Service, ServiceMode, ServiceSpec,
    TaskState,
};
use skep_store::View;

use crate::runs::ending;
use crate::update::is_possible;

/// Whether it is no job, but is meant to end, and another service of its stack waits for that.
pub(crate) fn is_migration(view: &View, spec: &ServiceSpec) -> bool {
    let Some(stack) = spec.stack() else { return false };
    may_end(spec) && is_migration_among(spec, view.stack_services(stack).into_iter().map(|it| &*it.spec))
}

/// The same for a stack with these specs.
pub(crate) fn is_migration_among<'s>(
    spec: &ServiceSpec,
    stack: impl Iterator<Item = &'s ServiceSpec>,
) -> bool {
    let mut dependencies = stack.flat_map(|it| &it.depends_on);
    may_end(spec)
        && dependencies
            .any(|it| it.service == spec.name && it.condition == DependencyCondition::CompletedSuccessfully)
}

/// Whether its program is known to be meant to end. That of a seed is known only when it has.
pub fn runs_once(view: &View, service: &Service) -> bool {
    let is_marked = service.releases.as_ref().is_some_and(|it| it.wanted.run != OneTimeRun::None);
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
        return ending(view, service).is_some_and(|(result, _)| result == RunResult::Succeeded);
    }
    // A server that has ended is down, whatever its exit code.
    may_end(spec)
        && !spec.uses_ingress()
        && view.task_counts(service.id).complete > 0
        && view.wanted_tasks(service.id).all(|task| task.status.state == TaskState::Complete)
        && !is_possible(view, service)
}

fn may_end(spec: &ServiceSpec) -> bool {
    matches!(spec.mode, ServiceMode::Replicated { .. })
        && spec.task.restart.condition != RestartCondition::Any
}
