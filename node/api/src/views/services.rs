//! Counts a service's running and desired tasks.

use std::sync::Arc;

use skep_model::{ServiceMode, TaskState};
use skep_rest::ServiceStatus;
use skep_store::View;

use crate::views::tasks::lost_node;

pub(crate) fn status(view: &View, service: &skep_model::Service) -> ServiceStatus {
    let runs = |task: &&Arc<skep_model::Task>| {
        task.status.state == TaskState::Running && lost_node(view, task).is_none()
    };
    let running = view.service_tasks(service.id).filter(runs);
    let counts = view.task_counts(service.id);
    let mode = service.spec.mode;
    ServiceStatus {
        running_tasks: u64::try_from(running.count()).unwrap_or(u64::MAX),
        desired_tasks: match mode {
            _ if service.is_between_runs() => 0,
            ServiceMode::Replicated { replicas } => replicas,
            ServiceMode::ReplicatedJob { max_concurrent, .. } => max_concurrent,
            ServiceMode::Global => counts.slots.into(),
            // The nodes whose task has not completed yet.
            ServiceMode::GlobalJob => counts.slots.saturating_sub(counts.complete).into(),
        },
        completed_tasks: if mode.is_job() { counts.complete.into() } else { 0 },
    }
}
