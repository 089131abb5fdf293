//! Reads from a job's tasks how its current run has ended.

use std::sync::Arc;
use std::time::Duration;

use skep_model::{
    Change, Node, Redactable, RestartCondition, RunRecord, RunResult, Service, StopReason, Task, TaskState,
    Timestamp,
};
use skep_store::View;

use crate::is_only_silent;
use crate::restarts::supervisor::gave_up;
use crate::rollout::release::is_migration;
use crate::rounds::reconciler::Plan;
use crate::tasks::new_task::dismiss;
use crate::tasks::slots::{is_node_lost, may_be_running, reason_to_leave};
use crate::volumes::groups::Holds;

/// As long as a daemon may take for a restart.
const SILENT_NODE_WAIT: Duration = Duration::from_secs(120);

/// The current run of a job that a deployment has started, and that therefore has no record.
pub fn current_run(view: &View, service: &Service) -> Option<RunRecord> {
    let job = service.job?;
    let run = job.iteration + 1;
    let since_spec_version = job.since_spec_version;
    if service.runs.as_ref().and_then(|runs| runs.last_run()).is_some_and(|last| last.run == run) {
        return None;
    }
    let (result, message) = result_of_run(view, service).unwrap_or_default();
    let ended_at = if result == RunResult::Running {
        Timestamp::NEVER
    } else {
        view.wanted_tasks(service.id).map(|task| task.status.at).max().unwrap_or(Timestamp::NEVER)
    };
    Some(RunRecord {
        run,
        since_spec_version,
        started_at: job.started_at,
        ended_at,
        result,
        message,
        ..RunRecord::default()
    })
}

/// The result of the current run and why it failed; none while it goes on.
pub(crate) fn result_of_run(view: &View, service: &Service) -> Option<(RunResult, Redactable)> {
    let id = service.id;
    let since = service.job?.since_spec_version;
    if view.wanted_versions(id).any(|(version, _)| version < since) {
        return None;
    }
    let counts = view.task_counts(id);
    let wanted = service.spec.mode.replicas().unwrap_or(counts.slots.max(1).into());
    if u64::from(counts.complete) >= wanted {
        return Some((RunResult::Succeeded, Redactable::default()));
    }
    let failed = || {
        view.service_unsettled(id)
            .filter(|task| task.status.state != TaskState::Complete && gave_up(view, task))
    };
    let is_over = u64::from(counts.complete) + failed().count() as u64 >= wanted;
    if !is_over {
        return None;
    }
    failed().next().map(|task| (RunResult::Failed, task.status.error_text()))
}

/// Why the current run is given up, if one of its tasks is on a lost node and must not be repeated. A node that is only silent is
/// waited for: the task most likely runs on, so it should be neither stopped, nor reported as failed, nor joined by the next run.
pub(super) fn result_on_lost_node(
    view: &View,
    service: &Service,
    now: Timestamp,
    plan: &mut Plan,
) -> Option<(RunResult, Redactable)> {
    if view
        .service_on_nodes(service.id)
        .all(|(node, _)| view.node(node).is_some_and(|node| node.keeps_tasks()))
    {
        return None;
    }
    let since = service.job?.since_spec_version;
    for task in view.wanted_tasks(service.id).filter(|task| task.spec_version >= since) {
        if !runs_only_once(service, task) || task.status.state.is_ended() || !is_node_lost(view, task) {
            continue;
        }
        let id = task.node?;
        let may_finish =
            |node: &&Arc<Node>| is_only_silent(node) && Holds::of(view).may_write(view, task, id);
        if let Some(node) = view.node(id).filter(may_finish)
            && !plan.has_passed(node.status.since, SILENT_NODE_WAIT, now)
        {
            continue;
        }
        let why = format!("its result is unknown, because {}", reason_to_leave(view, id));
        return Some((RunResult::Failed, why.into()));
    }
    None
}

/// Whether the task may have begun, and must not be run again on another node.
pub(crate) fn runs_only_once(service: &Service, task: &Task) -> bool {
    service.spec.schedule.is_some()
        && service.spec.task.restart.condition == RestartCondition::None
        && task.is_assigned()
}

/// Whether it is the task of a job, or of a migration, and may be at work. It is left to finish: half a run is worse than a whole one.
pub(crate) fn is_job_under_way(view: &View, task: &Task) -> bool {
    may_be_running(view, task)
        && (task.desired == TaskState::Complete
            || (task.desired == TaskState::Running
                && view.task_spec(task).is_some_and(|spec| is_migration(view, spec))))
}

/// The tasks of earlier runs for which the current run of a job or migration waits.
pub fn unfinished_tasks<'v>(view: &'v View, service: &Service) -> Vec<&'v Arc<Task>> {
    let of_migration = if service.has_open_update() { service.spec_version } else { 0 };
    let since = service.job.map_or(of_migration, |run| run.since_spec_version);
    if !view.wanted_versions(service.id).any(|(version, _)| version < since) {
        return Vec::new();
    }
    view.wanted_tasks(service.id)
        .filter(|task| task.spec_version < since && is_job_under_way(view, task))
        .collect()
}

/// The changes that stop these tasks.
pub fn cancelled_tasks(view: &View, service: &Service, now: Timestamp) -> Vec<Change> {
    let tasks = unfinished_tasks(view, service).into_iter();
    tasks.filter_map(|task| dismiss(task, TaskState::Shutdown, now, &StopReason::ByHand)).collect()
}
