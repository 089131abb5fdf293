//! Says how far a service is from its requested state, and whether waiting still makes sense.
//!
//! The leader judges releases. Tasks are counted here to show the progress, and for commands that make no release.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use skep_model::{TaskErrorKind, TaskMessageKind, limits};
use skep_rest::{Service, Task};

use super::baseline::Baseline;
use super::count::{Count, is_global, is_good};
use super::ending::Ending;
use super::goal::steps_id;
use super::phase::phase;
use super::tasks::{ended_badly, has_ended, is_current, place};
use crate::output::age_of;

/// How long a failed task makes its service suspect.
const FAILURE_COUNTS: Duration = Duration::from_secs(60);

/// The progress of a service.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ServiceProgress {
    pub(crate) name: String,
    pub(crate) count: Count,
    /// Ids of the tasks in their wanted state.
    pub(crate) good: BTreeSet<String>,
    /// Whether the service has reached its requested state.
    pub(crate) converged: bool,
    /// False while the leader is judging the release that the command waits for.
    pub(crate) has_verdict: bool,
    /// Whether all that is left of its change comes with the success of the other services.
    pub(crate) is_waiting_for_stack: bool,
    pub(crate) is_rolling_back: bool,
    pub(crate) runs_step: bool,
    /// Set if an update has left it without a running task: the command that ends that.
    pub(crate) way_out_of_outage: Option<String>,
    /// Whether a task with its current spec has just failed, so that those which run may be in a crash loop.
    pub(crate) has_crashed: bool,
    /// A short description of what is happening, for users.
    pub(crate) phase: String,
    /// Set if it only waits for a node that can take its tasks: why there is none.
    pub(crate) no_node: Option<NoNode>,
    /// Set if it has not been healthy, and now only waits for a health check that fails: what the task says.
    pub(crate) unhealthy: Option<String>,
    /// Set if waiting longer is useless: the reason.
    pub(crate) ending: Option<Ending>,
}

/// Why the scheduler gives a service's tasks no node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct NoNode {
    pub(crate) why: String,
    /// Whether they wait for something to happen, and not for a node that fits.
    pub(crate) awaits_event: bool,
}

/// Judges a service by its tasks and, if the command started an update, by that update. `service` must
/// include its status (query parameter `status`).
pub(crate) fn assess(service: &Service, tasks: &[Task], baseline: &Baseline) -> ServiceProgress {
    let mine: Vec<&Task> = tasks.iter().filter(|task| task.service_id == service.id).collect();
    let release = if baseline.awaits_release(service) { service.release_status.as_ref() } else { None };
    if !baseline.awaits_release(service)
        && let Some((proven, tasks)) = proven(service, &mine)
    {
        return assess(&proven, &tasks, baseline);
    }
    let fresh = |task: &&Task| !baseline.tasks.contains(&task.id) && is_current(service, task);
    let new: Vec<&Task> = mine.iter().copied().filter(fresh).collect();
    let count = Count::of(service, &mine);
    let update = baseline.update_of(service);
    let is_under_way = update.is_some_and(|update| update.is_under_way());
    let ended = Ending::of_steps(service)
        .or_else(|| Ending::of_update(service, update?, &mine, baseline))
        .or_else(|| Ending::of_stop(service, baseline))
        .or_else(|| Ending::of_release(service, release?, &mine, baseline));
    let has_verdict = release.is_none_or(|release| matches!(release.state.as_str(), "proven" | "idle"));
    let is_deferred = baseline.follows_revision && release.is_some_and(|release| release.deferred);
    let scheduled = |service, phase| ServiceProgress {
        has_verdict,
        converged: !is_deferred,
        is_waiting_for_stack: is_deferred,
        ..scheduled(service, phase)
    };
    if ended.is_none() && service.release_status.as_ref().is_some_and(|release| release.finished) {
        return scheduled(service, "has run before".into());
    }
    let steps = service.pre_start_status.as_ref().filter(|steps| steps.state == "running");
    if let Some(schedule) = service.spec.schedule.as_ref().filter(|_| steps.is_none() && ended.is_none()) {
        return scheduled(
            service,
            format!("scheduled: {} {}", schedule.cron, schedule.zone).trim_end().into(),
        );
    }
    let stopping = if count.wanted == 0 { mine.iter().filter(|task| may_write(task)).count() } else { 0 };
    let is_full = count.is_full(service) && !left_over(service, &mine) && stopping == 0;
    let converged = ended.is_none() && !is_under_way && is_full && steps.is_none();
    let is_judged_by_leader = is_under_way || !has_verdict || baseline.follows_revision;
    let ending =
        ended.or_else(|| if converged || is_judged_by_leader { None } else { hopeless(service, &new) });
    let has_completed = || count.wanted > 0 && mine.iter().all(|task| has_ended(task));
    let phase = match &ending {
        Some(ending) => ended_phase(service, ending, count),
        None if is_deferred && count.wanted == 0 => "stopped until its turn".into(),
        None if converged => if count.is_job || has_completed() { "complete" } else { "running" }.to_owned(),
        None if let Some(steps) = steps => steps.message.clone(),
        None if stopping > 0 => format!("{stopping} stopping"),
        None => phase(count, update, &mine, &new),
    };
    let good = mine.iter().filter(|task| is_good(service, task)).map(|task| task.id.clone()).collect();
    let no_node = no_node(service, count, &mine).filter(|_| steps.is_none());
    ServiceProgress {
        name: service.spec.name.clone(),
        count,
        good,
        converged: converged && !is_deferred,
        has_verdict,
        is_waiting_for_stack: is_deferred && converged,
        way_out_of_outage: is_down(service).then(|| super::advice::way_back(service)),
        is_rolling_back: update.is_some_and(|update| update.state == "rollback_started"),
        runs_step: tasks.iter().any(|task| is_running_step(service, task)),
        has_crashed: !count.is_job && mine.iter().any(|task| has_just_crashed(service, task)),
        phase,
        no_node,
        unhealthy: unhealthy(service, &mine).filter(|_| !baseline.healthy.contains(&service.id)),
        ending,
    }
}

/// The count leaves out the tasks of earlier releases, which may well be serving.
fn ended_phase(service: &Service, ending: &Ending, count: Count) -> String {
    match service.service_status.map_or(0, |status| status.running_tasks).saturating_sub(count.done) {
        0 => ending.phase().to_owned(),
        old => format!("{}; {old} running with an earlier release", ending.phase()),
    }
}

fn is_running_step(service: &Service, task: &Task) -> bool {
    task.status.known_state() == "running" && steps_id(&service.id).is_some_and(|id| id == task.service_id)
}

fn has_just_crashed(service: &Service, task: &Task) -> bool {
    ended_badly(task) && is_current(service, task) && age_of(&task.status.timestamp) < FAILURE_COUNTS
}

fn is_down(service: &Service) -> bool {
    service.proven_spec.is_some()
        && service.update_status.as_ref().is_some_and(|update| update.state == "updating")
        && service.service_status.is_some_and(|status| status.running_tasks == 0 && status.desired_tasks > 0)
}

/// The service as its proven release, while the wanted one waits or has failed. Tasks of that count for as long as they run.
fn proven(service: &Service, mine: &[&Task]) -> Option<(Service, Vec<Task>)> {
    let wanted = &service.spec.task_template;
    let has_failed_steps = service.pre_start_status.as_ref().is_some_and(|steps| steps.state == "failed");
    let template = match &service.proven_spec {
        Some(proven) => &proven.task_template,
        // Steps that have changed by themselves hold no task.
        None if has_failed_steps && mine.iter().all(|task| task.status.known_state() != "pending") => wanted,
        None => return None,
    };
    let has_settings = |task: &Task| {
        task.spec == *wanted
            || (task.spec.force_update == template.force_update
                && task.spec.container_spec.secrets == template.container_spec.secrets)
    };
    let tasks = mine.iter().filter_map(|task| match task.status.known_state() {
        "running" if has_settings(task) => Some(Task { spec: template.clone(), ..Task::clone(task) }),
        state => (state == "running" || task.spec == *template).then(|| Task::clone(task)),
    });
    let mut proven =
        Service { pre_start_status: None, update_status: None, proven_spec: None, ..service.clone() };
    proven.spec.task_template.clone_from(template);
    Some((proven, tasks.collect()))
}

/// A service that runs from time to time is as requested whatever its runs do.
fn scheduled(service: &Service, phase: String) -> ServiceProgress {
    let (name, count) = (service.spec.name.clone(), Count { done: 0, wanted: 0, is_job: true });
    let (good, has_crashed, no_node, ending) = Default::default();
    ServiceProgress {
        name,
        count,
        good,
        converged: true,
        has_verdict: true,
        is_waiting_for_stack: false,
        is_rolling_back: false,
        runs_step: false,
        way_out_of_outage: None,
        has_crashed,
        phase,
        no_node,
        unhealthy: None,
        ending,
    }
}

fn unhealthy(service: &Service, mine: &[&Task]) -> Option<String> {
    let mut wanted = mine.iter().filter(|task| matches!(task.desired_state.as_str(), "ready" | "running"));
    let message = wanted.clone().next()?.status.message.clone();
    wanted
        .all(|task| is_current(service, task) && task.status.message_kind() == TaskMessageKind::NeverHealthy)
        .then_some(message)
}

/// Why no node can take the tasks that are still missing; `None` if something else happens with them.
fn no_node(service: &Service, count: Count, mine: &[&Task]) -> Option<NoNode> {
    if count.wanted == 0 && is_global(service) {
        return Some(NoNode { why: "no node fits, so it has no tasks".into(), awaits_event: false });
    }
    let is_wanted = |task: &&&Task| matches!(task.desired_state.as_str(), "running" | "complete");
    let mut missing = mine.iter().filter(is_wanted).filter(|task| !is_good(service, task));
    // A task that waits for another one to stop needs nobody's help.
    let is_refused = |task: &&Task| {
        let status = &task.status;
        status.known_state() == "pending" && status.error_kind().is_some_and(|kind| !kind.is_handover())
    };
    let first = missing.next().filter(|task| is_refused(task))?;
    let awaits_event = first.status.error_kind().is_some_and(TaskErrorKind::is_waiting);
    missing.all(is_refused).then(|| NoNode { why: first.status.err.clone(), awaits_event })
}

/// Whether the task's program may be running on a node that can report its end.
fn may_write(task: &Task) -> bool {
    matches!(task.status.known_state(), "starting" | "running") && task.status.contact_lost_at.is_empty()
}

/// Whether a task with an older spec is still running.
fn left_over(service: &Service, mine: &[&Task]) -> bool {
    let runs = |task: &&&Task| task.desired_state == "running" && task.status.known_state() == "running";
    mine.iter().filter(runs).any(|task| !is_current(service, task))
}

/// The latest failure in a slot that failed too often, if there is one.
fn hopeless(service: &Service, new: &[&Task]) -> Option<Ending> {
    let policy = service.spec.task_template.restart_policy.as_ref();
    let once = policy.is_some_and(|policy| policy.condition == "none");
    let mut ends: BTreeMap<(u32, &str), (u32, u32)> = BTreeMap::new();
    for task in new.iter().filter(|task| ended_badly(task)) {
        let (failed, rejected) = ends.entry(place(task)).or_default();
        *(if task.status.known_state() == "failed" { failed } else { rejected }) += 1;
    }
    let lost = |(_, (failed, rejected)): &(_, (u32, u32))| {
        once || *failed >= limits::RELEASE_FAILURES_MAX || *rejected >= limits::RELEASE_REJECTIONS_MAX
    };
    let (lost_place, _) = ends.into_iter().find(lost)?;
    let last = new.iter().filter(|task| place(task) == lost_place && ended_badly(task));
    let task = last.max_by(|a, b| a.created_at.cmp(&b.created_at))?;
    Some(Ending::of_task(service, task))
}
