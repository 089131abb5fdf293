//! Ends tasks together with the task whose network namespace they share (`network_mode: service:NAME`).

use std::collections::BTreeSet;

use skep_model::{Kind, Service, StopReason, Task, TaskId, TaskState, Timestamp};
use skep_store::View;

use crate::placement::scheduler::has_run;
use crate::rounds::reconciler::{Plan, Reconciler};
use crate::tasks::replacement::evict;

/// Replaces a task when the owner of its network namespace ends or is to stop: the namespace then loses its links. The
/// task is not to blame, so this counts neither as a restart nor against an update.
#[derive(Clone, Copy, Debug, Default)]
pub struct SharedNetworks;

impl Reconciler for SharedNetworks {
    fn name(&self) -> &'static str {
        "shared networks"
    }

    fn watches(&self) -> &'static [Kind] {
        &[Kind::Task]
    }

    fn plan(&self, view: &View, now: Timestamp) -> Plan {
        let mut plan = Plan::default();
        let has_owner = |task: &Task| {
            task.network_of
                .as_deref()
                .and_then(|id| view.task(*id))
                .is_some_and(|owner| offers_network(owner))
        };
        for task in view.tasks_sharing_network().filter(|task| !has_owner(task)).take(plan.room()) {
            if let Some(service) = view.service(task.service) {
                plan.group(evict(view, now, service, task, &StopReason::SharedNetworkStopped));
            }
        }
        plan
    }
}

/// Whether other tasks can be in the task's network namespace. One that is starting counts, because its health check
/// or its published ports may depend on them.
pub(crate) fn offers_network(task: &Task) -> bool {
    task.is_wanted() && matches!(task.status.state, TaskState::Starting | TaskState::Running)
}

/// The service's former tasks in whose network namespace a task ran whose replacement does not run yet. An update of the
/// service waits for these, or it would take the other service down in all slots at once.
pub(crate) fn awaited_owners(view: &View, service: &Service) -> BTreeSet<TaskId> {
    let tasks = view.network_sharers(&service.spec.name).flat_map(|sharer| view.wanted_tasks(sharer.id));
    let starting = tasks.filter(|task| task.status.state < TaskState::Running);
    let replaced = starting.filter_map(|task| view.task(task.restarts.as_deref()?.replaces?));
    replaced.filter(|old| has_run(old)).filter_map(|old| old.network_of.as_deref().copied()).collect()
}
