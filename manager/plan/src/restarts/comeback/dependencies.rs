//! What `depends_on` means for a release that has served. Before that, the scheduler holds its tasks back without a limit.

use std::sync::Arc;
use std::time::Duration;

use skep_model::{
    Dependency, DependencyCondition, NodeState, Service, Task, TaskError, TaskErrorKind, TaskState, Timestamp,
};
use skep_store::View;

use crate::placement::scheduler::needed_through_migrations;
use crate::restarts::supervisor::is_server;
use crate::rollout::release::has_finished;
use crate::tasks::slots::{in_same_slot, is_ready, is_stopped, may_be_running};

/// The longest wait for dependencies. Many programs serve in part without them.
const WAIT_MAX: Duration = Duration::from_secs(120);
/// How long after a node's return its tasks may still have the states from before.
const REPORT_TIME: Duration = Duration::from_secs(3);
/// A program may notice the beginning of an outage this long before the managers, and its end this long after them.
const OUTAGE_MARGIN: Duration = Duration::from_secs(30);

/// Why a scheduled run, or the replacement of a task that has ended, does not start yet.
#[derive(Debug)]
pub(crate) struct DependencyWait {
    pub(crate) reason: TaskError,
    pub(crate) until: Timestamp,
}

impl DependencyWait {
    /// The first dependency that is still on its way up, and how long it is waited for. One that has failed since the task
    /// was created is not waited for: it may never come up.
    pub(crate) fn of(view: &View, task: &Task, now: Timestamp) -> Option<Self> {
        // Most tasks have none, and need not pay for the checks below.
        dependencies(view, task).next()?;
        let is_scheduled = view.task_spec(task)?.schedule.is_some();
        if task.restarts.is_none() && !is_scheduled {
            return None;
        }
        let replaced = task.restarts.as_ref().and_then(|history| history.replaces);
        // An update has its own order, and nothing is gained by delaying the move of a running task.
        let is_updating =
            view.service(task.service)?.update.as_ref().is_some_and(|update| update.state.is_running());
        if is_updating || in_same_slot(view, task).any(|other| may_be_running(view, other)) {
            return None;
        }
        let killed = replaced.and_then(|id| view.task(id)).filter(|old| old.was_killed_with_host());
        dependencies(view, task).find_map(|(service, &Dependency { condition, .. })| {
            let mut failures = view.failed_after(service.id, task.meta.created_at);
            if failures.any(|failed| !failed.was_killed_with_host()) {
                return None;
            }
            let waits = view.wanted_tasks(service.id).map(|needed_task| {
                match time_to_wait(view, needed_task, condition, killed) {
                    None if is_scheduled => time_until_reported(view, needed_task, task),
                    time => time,
                }
            });
            let longest = waits.collect::<Option<Vec<Duration>>>()?.into_iter().max()?;
            let goal = if condition == DependencyCondition::Healthy { "be healthy" } else { "start" };
            let reason = TaskError::WaitingForDependency {
                service: service.spec.name.clone(),
                new_release: false,
                goal: goal.into(),
            };
            Some(Self { reason, until: first_chance(view, task, service).wait_end(longest, now)? })
        })
    }
}

/// Since when the task and this dependency could start. After a shutdown, that is much later than the task's creation.
fn first_chance(view: &View, task: &Task, dependency: &Service) -> Timestamp {
    let tasks = in_same_slot(view, task).chain(view.service_tasks(dependency.id));
    let nodes = tasks.filter_map(|other| view.node(other.node?));
    let ready = nodes.filter(|node| node.status.state == NodeState::Ready);
    ready.map(|node| node.status.since).fold(task.meta.created_at, Ord::max)
}

/// How long a task of a dependency is worth waiting for; none if it meets the condition. `killed` is the waiting task's
/// predecessor, if that has ended with its host.
fn time_to_wait(
    view: &View,
    needed_task: &Task,
    condition: DependencyCondition,
    killed: Option<&Arc<Task>>,
) -> Option<Duration> {
    let status = &needed_task.status;
    if status.state == TaskState::Running
        || (status.state == TaskState::Starting && condition == DependencyCondition::Started)
    {
        // It may have lost its power too, and not have been reported yet.
        let killed = killed?;
        let node = view.node(needed_task.node?)?;
        if node.status.state != NodeState::Ready {
            return Some(WAIT_MAX);
        }
        return (needed_task.node == killed.node && status.at < killed.status.at).then_some(REPORT_TIME);
    }
    let passes_by_itself =
        |kind: TaskErrorKind| kind.is_handover() || kind == TaskErrorKind::WaitingForDependency;
    if status.state.is_ended() || needed_task.is_overdue() {
        Some(Duration::ZERO)
    } else if status.error.as_ref().is_some_and(|error| !passes_by_itself(error.kind())) {
        // The node that it lacks may just have returned.
        Some(REPORT_TIME)
    } else {
        Some(WAIT_MAX)
    }
}

/// A run that was missed in a power cut is created as soon as there is a leader. The tasks of its dependencies then still have their
/// states from before, until their nodes have reported.
fn time_until_reported(view: &View, needed_task: &Task, run: &Task) -> Option<Duration> {
    let node = &view.node(needed_task.node?)?.status;
    if node.state != NodeState::Ready {
        return Some(WAIT_MAX);
    }
    let has_just_returned =
        needed_task.status.at < node.since && run.meta.created_at < node.since.plus(REPORT_TIME);
    // In a new leader's first round, even the state of the node is still the one from before.
    let record = view.service(run.service)?.runs.as_ref()?.running()?;
    let is_caught_up =
        record.due_at != Timestamp::NEVER && record.started_at.since(record.due_at) > Duration::from_secs(1);
    (has_just_returned || is_caught_up).then_some(REPORT_TIME)
}

/// Whether a dependency of the task was down at about this time. Only a release that has served gets this excuse, or a deployment
/// might never fail.
pub(crate) fn was_dependency_down(view: &View, task: &Task, at: Timestamp) -> bool {
    dependencies(view, task).any(|(service, _)| was_down(view, service, at)) && is_proven(view, task)
}

/// Since when all dependencies of the task have had a ready task; none while one is down. What a node had before it was away counts
/// only from its return. One that is optional, or stopped on purpose, may never come back, and is not waited for.
pub(super) fn dependencies_up_since(view: &View, task: &Task) -> Option<Timestamp> {
    let mut latest = Timestamp::NEVER;
    for (service, dependency) in dependencies(view, task) {
        if !dependency.required || is_stopped(service) {
            continue;
        }
        let ready = view.wanted_tasks(service.id).filter(|needed_task| is_ready(view, needed_task));
        let since = ready.filter_map(|needed_task| {
            Some(needed_task.status.at.max(view.node(needed_task.node?)?.status.since))
        });
        latest = latest.max(since.min()?);
    }
    Some(latest)
}

/// Whether the task is one of a release that has served.
pub(super) fn is_proven(view: &View, task: &Task) -> bool {
    let service = view.service(task.service).filter(|service| !service.spec.mode.is_job());
    let proven = service.and_then(|service| view.release(service.id, service.proven));
    view.task_spec(task)
        .zip(proven)
        .is_some_and(|(spec, proven)| spec.task.container == proven.spec.task.container)
}

/// Whether the service had no ready task at about this time. That needs evidence, such as a task that was starting or
/// dead then: tasks that are merely missing from the history prove no outage.
fn was_down(view: &View, service: &Service, at: Timestamp) -> bool {
    let is_within = |from: Timestamp, to: Option<Timestamp>| {
        from <= at.plus(OUTAGE_MARGIN) && to.is_none_or(|to| at <= to.plus(OUTAGE_MARGIN))
    };
    if is_stopped(service) {
        return is_within(service.meta.updated_at, None);
    }
    // A program on a broken disk may hang, and still look ready.
    let is_on_broken_disk = |task: &Arc<Task>| {
        task.node.and_then(|id| view.node(id)).is_some_and(|node| !node.description.disk_fault.is_empty())
    };
    let mut wanted = view.wanted_tasks(service.id).peekable();
    if wanted.peek().is_some() && wanted.all(is_on_broken_disk) {
        return true;
    }
    let has_served_throughout =
        |task: &Arc<Task>| is_ready(view, task) && task.status.at.plus(OUTAGE_MARGIN) < at;
    let shows_outage = |task: &Arc<Task>| {
        let ready_at =
            task.timeline.iter().find(|(state, _)| *state == TaskState::Running).map(|(_, at)| *at);
        let start_ended_at = ready_at.or(task.dismissed.as_ref().map(|dismissal| dismissal.at));
        let is_dead = task.is_wanted() && task.status.state.is_ended();
        let is_first_start = task.restarts.is_none() && ready_at.is_some_and(|ready_at| ready_at <= at);
        (is_dead && is_within(task.status.at, None))
            || (!is_first_start && is_within(task.meta.created_at, start_ended_at))
    };
    !view.wanted_tasks(service.id).any(has_served_throughout)
        && view.service_tasks(service.id).any(shows_outage)
}

/// The services that the task needs while it runs. Migrations and seeds are not among them.
fn dependencies<'v>(
    view: &'v View,
    task: &Task,
) -> impl Iterator<Item = (&'v Service, &'v Dependency)> + use<'v> {
    let declared = view
        .task_spec(task)
        .into_iter()
        .flat_map(|spec| spec.depends_on.iter().chain(needed_through_migrations(view, spec)));
    declared.filter_map(|dependency| {
        let service = view.service_named(&dependency.service)?;
        let ends = dependency.condition == DependencyCondition::CompletedSuccessfully
            || service.spec.mode.is_job()
            || (has_finished(view, service) && !is_server(view, service));
        (!ends).then_some((&**service, dependency))
    })
}
