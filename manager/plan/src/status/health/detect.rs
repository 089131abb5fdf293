//! Finds the problems of a service.

use std::sync::Arc;
use std::time::Duration;

use skep_model::{
    RestartCondition, RunResult, Service, Task, TaskErrorKind, TaskMessageKind, TaskState, TaskStatus,
    Timestamp, UpdateState, Volume,
};
use skep_store::View;

use super::Problem;
use super::tasks::task_counts;
use crate::orchestration::runs::{current_run, result_of_run};
use crate::restarts::supervisor::{dead_replicas, next_attempt};
use crate::rollout::release::is_unproven;
use crate::rollout::update::Staleness;

/// How long an ended task counts against its service.
const FAILURE_COUNTS: Duration = Duration::from_secs(60);
/// Three failures that lie further apart are no crash loop.
const SLOW_LOOP: Duration = Duration::from_secs(30 * 60);
/// How long it is a problem that processes of a running task were killed.
const KILL_COUNTS: Duration = Duration::from_secs(30 * 60);
/// How long it is a problem that a slot has left its data behind.
const DATA_COUNTS: Duration = Duration::from_secs(24 * 3600);

/// A task that has been ready for this long ends a series of failures.
const RECOVERED: Duration = Duration::from_secs(60);

/// The last status of a failed task, and when it has entered each state.
type Failure<'v> = (&'v TaskStatus, &'v [(TaskState, Timestamp)]);

/// The problems of a service, the gravest first.
pub fn problems(view: &View, service: &Service, now: Timestamp) -> Vec<Problem> {
    // What has failed was rolled back.
    if service.is_finished() {
        return Vec::from_iter(failed_update(service));
    }
    let endpoint = Some(&service.endpoint.error).filter(|error| !error.is_empty());
    let gave_up = dead_replicas(view, service).next();
    let left = abandoned_volumes(view, service).pop().filter(|(at, _)| now.since(*at) < DATA_COUNTS);
    let run = last_run(view, service);
    let has_ended = gave_up.is_some()
        || (matches!(run, Some(Problem::RunFailed { .. })) && result_of_run(view, service).is_some());
    let failing = if has_ended { None } else { failing_tasks(view, service, now) };
    // A rejection already says why tasks do not start.
    let is_rejected = matches!(failing, Some(Problem::Rejected { .. }));
    let stuck = if is_rejected { None } else { stuck_task(view, service) };
    let all = [
        endpoint.map(|error| Problem::NoEndpoint { error: error.clone() }),
        service.failed_steps().and_then(|steps| steps.obstacle()).map(|error| Problem::StepFailed { error }),
        run,
        failed_update(service),
        gave_up.map(|task| Problem::NotRestarted { last: task.status.clone() }),
        failing,
        stuck,
        paused_task(view, service),
        unhealthy_task(view, service),
        out_of_memory(view, service, now),
        has_restart_loop(view, service, now).then_some(Problem::RestartLoop),
        left.map(|(_, warning)| Problem::DataLeftBehind { warning }),
        skipped_node(view, service),
    ];
    all.into_iter().flatten().collect()
}

fn last_run(view: &View, service: &Service) -> Option<Problem> {
    // A run that a deployment has started has no record, and is later than all that have one.
    let record = match current_run(view, service) {
        Some(run) if run.result == RunResult::Failed => run,
        Some(run) if run.result == RunResult::Succeeded && service.spec.schedule.is_none() => return None,
        _ => service.runs.as_ref()?.trouble()?.clone(),
    };
    Some(match record.result {
        RunResult::Failed => Problem::RunFailed { run: record },
        _ if crate::orchestration::runs::was_suspended(&record) && !service.spec.is_suspended() => {
            return None;
        }
        _ => Problem::RunsMissed { runs: record },
    })
}

/// An update that a failure has paused or rolled back. A rollback that a user has asked for is no problem, and a failed
/// step is reported as such.
fn failed_update(service: &Service) -> Option<Problem> {
    if service.failed_steps().is_some() {
        return None;
    }
    let update = service.update.as_deref()?;
    let failure = update.first_failure.as_ref();
    match update.state {
        state if state.is_paused() => Some(Problem::UpdatePaused { message: update.message.to_string() }),
        UpdateState::RollbackCompleted => {
            failure.map(|failure| Problem::RolledBack { message: failure.error.to_string() })
        }
        _ => None,
    }
}

/// Finds a crash loop, or a recent failure that leaves the service short of tasks. It looks at past failures, because a
/// service in a loop seems healthy each time that its tasks start. An update judges its tasks by itself.
fn failing_tasks(view: &View, service: &Service, now: Timestamp) -> Option<Problem> {
    let is_judged =
        service.update.as_ref().is_some_and(|update| update.state.is_running() || update.state.is_paused());
    if is_judged || service.is_between_runs() {
        return None;
    }
    let is_own = |task: &&Arc<Task>| task.spec_version == service.spec_version && !task.is_blameless();
    let mut failed = Vec::from_iter(view.failed_tasks(service.id).filter(is_own));
    failed.sort_by_key(|task| task.status.at);
    let last = failed.last()?;
    let count = failed.iter().filter(|task| is_recent(service, task, now)).count();
    let is_looping = (count > 1 || is_slow_loop(&failed, now)) && !service.spec.mode.is_job();
    let (running, desired) = task_counts(view, service);
    let is_short = running.max(view.task_counts(service.id).complete.into()) < desired;
    let next_attempt =
        failed.iter().filter(|task| task.is_wanted()).find_map(|task| next_attempt(view, task, now));
    if !(is_looping || next_attempt.is_some() || (is_short && count > 0)) {
        return None;
    }
    if last.status.state == TaskState::Rejected {
        return Some(Problem::Rejected { last: last.status.clone() });
    }
    Some(Problem::Crashing {
        last: last.status.clone(),
        first: first_failure(view, service, &failed),
        next_attempt_in: next_attempt.map(|at| at.since(now)),
    })
}

/// The failure with which the present series began; none if there was only one. `failed` has the tasks that are still there. A
/// quick loop has pushed its first one out of the slot's history before anybody looks, so the records of deleted tasks count too.
fn first_failure(view: &View, service: &Service, failed: &[&Arc<Task>]) -> Option<TaskStatus> {
    let deleted = view.task_records().filter(|record| {
        (record.service, record.spec_version) == (service.id, service.spec_version)
            && record.status.state == TaskState::Failed
            && !record.status.container.as_ref().is_some_and(|container| container.killed_with_host)
    });
    let deleted = deleted.map(|record| (&record.status, &*record.timeline));
    let mut all = Vec::from_iter(deleted.chain(failed.iter().map(|task| (&task.status, &*task.timeline))));
    all.sort_by_key(|(status, _)| status.at);
    let is_same_series = |(earlier, _): &Failure<'_>, (later, timeline): &Failure<'_>| {
        let has_recovered = timeline
            .iter()
            .any(|(state, at)| *state == TaskState::Running && later.at.since(*at) >= RECOVERED);
        later.at.since(earlier.at) < SLOW_LOOP && !has_recovered
    };
    match all.chunk_by(is_same_series).next_back()? {
        [(first, _), _, ..] => Some(TaskStatus::clone(first)),
        _ => None,
    }
}

fn paused_task(view: &View, service: &Service) -> Option<Problem> {
    let task =
        view.wanted_tasks(service.id).find(|task| task.status.message.kind() == TaskMessageKind::Paused)?;
    let container = task.status.container.as_ref()?.id.chars().take(12).collect();
    Some(Problem::Paused { container, host: view.node(task.node?)?.description.hostname.clone() })
}

fn unhealthy_task(view: &View, service: &Service) -> Option<Problem> {
    let task = view
        .wanted_tasks(service.id)
        .find(|task| task.status.message.kind() == TaskMessageKind::Unhealthy)?;
    Some(Problem::Unhealthy { task: task.status.clone() })
}

fn out_of_memory(view: &View, service: &Service, now: Timestamp) -> Option<Problem> {
    let task = view.wanted_tasks(service.id).find(|task| {
        task.status.message.kind() == TaskMessageKind::ProcessesKilled
            && now.since(task.meta.updated_at) < KILL_COUNTS
    })?;
    Some(Problem::OutOfMemory { task: task.status.clone() })
}

/// Three failures in a short time are a loop until as much time has passed without one. `failed` is sorted by time.
fn is_slow_loop(failed: &[&Arc<Task>], now: Timestamp) -> bool {
    let [.., first, _, last] = failed else { return false };
    let span = last.status.at.since(first.status.at);
    span < SLOW_LOOP && now.since(last.status.at) < span
}

fn is_recent(service: &Service, task: &Task, now: Timestamp) -> bool {
    task.spec_version == service.spec_version && now.since(task.status.at) < FAILURE_COUNTS
}

/// The first task that does not get to run, for a reason that will not pass by itself.
fn stuck_task(view: &View, service: &Service) -> Option<Problem> {
    let is_lasting = |kind: TaskErrorKind| match kind {
        TaskErrorKind::DependencyMissing | TaskErrorKind::DependencyRolledBack | TaskErrorKind::RunLost => {
            true
        }
        TaskErrorKind::StepFailed => false,
        kind => !kind.is_waiting(),
    };
    for task in view.wanted_tasks(service.id).filter(|task| task.status.state < TaskState::Running) {
        if let Some(error) = task.status.error.as_deref()
            && is_lasting(error.kind())
        {
            return Some(Problem::Blocked { error: error.clone() });
        }
        if task.is_overdue() {
            let is_outage = is_unproven(view, service) && view.task_counts(service.id).running == 0;
            return Some(Problem::NeverHealthy { task: task.status.clone(), is_outage });
        }
    }
    None
}

/// A node that still runs the old task of a global service, because its disk is full and the update has not waited for
/// it.
fn skipped_node(view: &View, service: &Service) -> Option<Problem> {
    if !service.spec.mode.is_global() || service.has_open_update() {
        return None;
    }
    let staleness = Staleness::new(view, service);
    let stale = view
        .wanted_tasks(service.id)
        .filter(|task| task.status.state == TaskState::Running && staleness.is_stale(task));
    let node = stale.filter_map(|task| view.node(task.node?)).find(|node| !node.description.can_write())?;
    Some(Problem::Outdated { host: node.description.hostname.clone() })
}

/// Whether its program has exited with 0 and been restarted at least twice lately. Once is no loop: many workers end
/// themselves now and then.
fn has_restart_loop(view: &View, service: &Service, now: Timestamp) -> bool {
    let was_restarted = |task: &Arc<Task>| {
        task.status.state == TaskState::Complete
            && is_recent(service, task, now)
            && task.dismissed.as_ref().is_some_and(|dismissal| dismissal.at >= task.status.at)
    };
    !service.spec.mode.is_job()
        && service.spec.task.restart.condition == RestartCondition::Any
        && view.service_tasks(service.id).filter(|task| was_restarted(task)).nth(1).is_some()
}

/// When slots of the service left their data behind, oldest first, and what users are told about it.
pub fn abandoned_volumes(view: &View, service: &Service) -> Vec<(Timestamp, String)> {
    let mut all: Vec<_> = volume_records(view, service)
        .filter_map(|(_, record)| Some((record.left.as_ref()?.at, record.warning()?)))
        .collect();
    all.sort();
    all.dedup();
    all
}

/// The records of the volumes that the service's wanted tasks mount, each with such a task.
pub fn volume_records<'a>(
    view: &'a View,
    service: &'a Service,
) -> impl Iterator<Item = (&'a Arc<Task>, &'a Arc<Volume>)> {
    let spec = &service.spec;
    let tasks = crate::volumes::may_have_data(view, spec).then(|| view.wanted_tasks(service.id));
    tasks.into_iter().flatten().flat_map(move |task| {
        let names = spec.data_mounts(service.id, task.slot, spec).into_iter().map(|mount| mount.name);
        let named = names.filter_map(move |name| view.slot_volume(&spec.name, task.slot, &name));
        named.chain(view.anonymous_volumes(&spec.name, task.slot)).map(move |record| (task, record))
    })
}
