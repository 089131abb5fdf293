//! Counts a service's running and desired tasks.

use skep_manager::health::running_tasks;
use skep_model::ServiceMode;
use skep_rest::ServiceStatus;
use skep_store::View;

pub fn status(view: &View, service: &skep_model::Service) -> ServiceStatus {
    let counts = view.task_counts(service.id);
    let mode = service.spec.mode;
    ServiceStatus {
        running_tasks: running_tasks(view, service),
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
