//! Decides how long old tasks stay beside those of an update.

use std::time::Duration;

use skep_model::{Service, Task, TaskMessageKind, TaskState, Timestamp, UpdateConfig, UpdateOrder};
use skep_store::View;

use super::answers::is_judged_by_answers;
use super::staleness::Staleness;
use crate::placement::scheduler::{has_run, unmet_dependency};
use crate::rollout::release::{is_unproven, is_untried};
use crate::tasks::handover::proof_time;

/// When an old task is no longer needed.
#[derive(Clone, Copy, Debug)]
pub(super) struct Overlap {
    /// How long a new task must run beside it.
    pub(super) proof: Duration,
    /// Whether old tasks are restarted as if there were no update, because the new spec waits, has no running task or is on trial.
    pub(super) restarts_old_tasks: bool,
    /// Whether clients are sent to tasks that have not passed their health check, because none ever has.
    pub(super) serves_unhealthy: bool,
    /// Whether the new tasks are canaries, which take no old task's place.
    pub(super) is_trial: bool,
    /// When this leader took over. Nobody may have heard of a crash before that.
    pub(super) leading_since: Timestamp,
}

impl Overlap {
    pub(super) fn of(
        view: &View,
        service: &Service,
        config: &UpdateConfig,
        leading_since: Timestamp,
    ) -> Self {
        // No other replica would serve while its answers are judged, and a health check does not see those.
        let is_only_rival = config.order == UpdateOrder::StartFirst
            && service.spec.is_single()
            && is_judged_by_answers(view, service);
        let proof = if is_only_rival { config.handover_time() } else { proof_time(&service.spec, config) };
        let gets_traffic = |task: &Task| {
            task.status.state == TaskState::Starting && service.spec.conventions().reaches_starting_tasks
        };
        let has_served = || {
            let staleness = Staleness::new(view, service);
            view.service_tasks(service.id).any(|task| {
                (has_run(task) || gets_traffic(task) || task.spec_version == service.proven)
                    && staleness.is_stale(task)
            })
        };
        let is_trial = service.is_on_trial();
        // A new task is given its first checks, as in any update.
        let is_unhealthy = |task: &Task| {
            is_left_unhealthy(task) || (awaits_health(task) && Staleness::new(view, service).is_stale(task))
        };
        let serves_unhealthy = service.spec.conventions().reaches_starting_tasks
            && view.task_counts(service.id).running == 0
            && !is_unproven(view, service)
            && view.wanted_tasks(service.id).any(|task| is_unhealthy(task));
        Self {
            proof,
            serves_unhealthy,
            leading_since,
            is_trial,
            restarts_old_tasks: is_trial
                || is_untried(view, service)
                || has_unmet_placement(view, service)
                || (unmet_dependency(view, service.id, service.spec_version, &service.spec).is_some()
                    && has_served()),
        }
    }

    /// Whether clients are sent to this task.
    pub(super) fn has_clients(self, task: &Task) -> bool {
        task.status.state == TaskState::Running || (self.serves_unhealthy && awaits_health(task))
    }
}

/// Whether an update has changed where tasks may run, and no node takes them. They are the same tasks otherwise, so the release
/// does not count as untried.
fn has_unmet_placement(view: &View, service: &Service) -> bool {
    let proven = view.release(service.id, service.proven);
    proven.is_some_and(|proven| proven.spec.task.placement != service.spec.task.placement)
        && view
            .wanted_tasks(service.id)
            .any(|task| task.spec_version == service.spec_version && task.status.state == TaskState::Pending)
}

fn awaits_health(task: &Task) -> bool {
    let message = task.status.message.kind();
    task.status.state == TaskState::Starting
        && matches!(message, TaskMessageKind::WaitingForHealth | TaskMessageKind::NeverHealthy)
}

/// Whether its health check has used up its retries without ever passing.
pub(super) fn is_left_unhealthy(task: &Task) -> bool {
    task.status.state == TaskState::Starting && task.status.message.kind() == TaskMessageKind::NeverHealthy
}
