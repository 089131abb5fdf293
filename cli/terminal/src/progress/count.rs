//! Counts how many of a service's tasks are in their wanted state.

use std::collections::BTreeSet;

use skep_rest::{Service, Task};

use super::tasks::{is_current, place};

/// The number of tasks in their wanted state, and the number wanted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Count {
    /// Number of running tasks; for a job, of completed tasks.
    pub(crate) done: u64,
    pub(crate) wanted: u64,
    /// Whether the service is a job, which is done when its tasks have completed.
    pub(crate) is_job: bool,
}

impl Count {
    /// Counts the given tasks, which must belong to the service. `service` must include its status.
    pub(super) fn of(service: &Service, tasks: &[&Task]) -> Self {
        let mode = service.spec.mode.clone().unwrap_or_default();
        let status = service.service_status.unwrap_or_default();
        let is_job = is_job(service);
        let wanted = if is_global(service) {
            // For global jobs, tasks completed in an earlier run may be included. The sum can be too high,
            // but never too low.
            status.desired_tasks + status.completed_tasks
        } else if let Some(job) = mode.replicated_job {
            job.total_completions.unwrap_or(1)
        } else {
            mode.replicated.and_then(|replicated| replicated.replicas).unwrap_or(1)
        };
        let good = tasks.iter().filter(|task| is_good(service, task));
        let places: BTreeSet<(u32, &str)> = good.map(|task| place(task)).collect();
        Self { done: places.len() as u64, wanted, is_job }
    }

    /// Whether no task is missing. A global service that wants no tasks is not full: its tasks may not exist
    /// yet.
    pub(super) fn is_full(self, service: &Service) -> bool {
        self.done == self.wanted && (self.wanted > 0 || !is_global(service))
    }
}

/// Whether a task is in its wanted state.
pub(super) fn is_good(service: &Service, task: &Task) -> bool {
    if is_job(service) { is_complete(service, task) } else { runs(service, task) || is_done(service, task) }
}

/// Whether a task has ended well and its restart condition does not want another one.
fn is_done(service: &Service, task: &Task) -> bool {
    let policy = task.spec.restart_policy.as_ref();
    let once = policy.is_some_and(|policy| matches!(policy.condition.as_str(), "none" | "on-failure"));
    once && task.status.known_state() == "complete" && is_current(service, task)
}

fn is_job(service: &Service) -> bool {
    let mode = service.spec.mode.as_ref();
    mode.is_some_and(|mode| mode.replicated_job.is_some() || mode.global_job.is_some())
}

pub(super) fn is_global(service: &Service) -> bool {
    service.spec.mode.as_ref().is_some_and(|mode| mode.global.is_some() || mode.global_job.is_some())
}

fn runs(service: &Service, task: &Task) -> bool {
    task.desired_state == "running" && task.status.known_state() == "running" && is_current(service, task)
}

fn is_complete(service: &Service, task: &Task) -> bool {
    let run = service.job_status.as_ref().map(|job| job.job_iteration.index);
    task.status.known_state() == "complete"
        && task.desired_state == "complete"
        && task.job_iteration.map(|run| run.index) == run
}
