//! Counts the tasks of a service, and groups those that do not run.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use skep_model::{Node, NodeState, Service, ServiceMode, Task, TaskState};
use skep_store::View;

/// If the task was alive when contact to its node was lost: that node. The task's real state is unknown then.
pub fn lost_node<'a>(view: &'a View, task: &Task) -> Option<&'a Arc<Node>> {
    let alive = (TaskState::Assigned..=TaskState::Running).contains(&task.status.state);
    if !alive {
        return None;
    }
    let node = view.node(task.node?)?;
    (node.status.state != NodeState::Ready).then_some(node)
}

/// The number of tasks that are known to run.
pub fn running_tasks(view: &View, service: &Service) -> u64 {
    let runs = |task: &&Arc<Task>| task.status.state == TaskState::Running && lost_node(view, task).is_none();
    view.service_tasks(service.id).filter(runs).count() as u64
}

/// The tasks that run, and those that should. Of a job, complete ones count.
pub fn task_counts(view: &View, service: &Service) -> (u64, u64) {
    let counts = view.task_counts(service.id);
    let complete = u64::from(counts.complete);
    let slots = u64::from(counts.slots);
    match service.spec.mode {
        // Alerts compare the two numbers, and nothing is missing.
        _ if service.is_between_runs() && service.spec.schedule.is_some() => (complete, complete),
        ServiceMode::Replicated { replicas } => (running_tasks(view, service), replicas),
        ServiceMode::Global => (running_tasks(view, service), slots),
        ServiceMode::ReplicatedJob { total_completions, .. } => (complete, total_completions),
        ServiceMode::GlobalJob => {
            (complete, if service.is_between_runs() { complete } else { slots.max(complete) })
        }
    }
}

/// Tasks that have the same state and error.
#[derive(Debug)]
pub struct TaskGroup<'a> {
    pub newest: &'a Task,
    count: usize,
}

/// For example `2 pending: no suitable node`.
impl fmt::Display for TaskGroup<'_> {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let status = &self.newest.status;
        let cause: &dyn fmt::Display = status.error.as_ref().map_or(&status.message, |error| error);
        write!(out, "{} {}: {cause}", self.count, status.state)
    }
}

/// The tasks that do not run yet, or have failed with the current spec. The largest group comes first.
pub fn troubled_tasks<'a>(view: &'a View, service: &Service) -> Vec<TaskGroup<'a>> {
    let mut groups = BTreeMap::new();

    let failed = view.failed_tasks(service.id).filter(|task| task.spec_version == service.spec_version);
    // A failed task that nothing has replaced is still wanted.
    let waiting = view.wanted_tasks(service.id).filter(|task| task.status.state != TaskState::Running);
    let tasks: BTreeMap<_, _> = waiting.chain(failed).map(|task| (task.id, task)).collect();
    for task in tasks.into_values().filter(|task| task.status.state != TaskState::Complete) {
        let group = groups
            .entry((task.status.state, &task.status.error))
            .or_insert(TaskGroup { newest: task, count: 0 });
        group.count += 1;
        if task.meta.created_at > group.newest.meta.created_at {
            group.newest = task;
        }
    }
    let mut all: Vec<TaskGroup<'_>> = groups.into_values().collect();
    all.sort_by_key(|group| std::cmp::Reverse((group.count, group.newest.meta.created_at)));
    all
}
