//! Explains the state of a service.

use std::collections::BTreeMap;

use skep_manager::Verdict;
use skep_model::{
    RestartCondition, Service, ServiceId, Task, TaskState, Timestamp, UpdateFailure, UpdateState,
};
use skep_rest::{Why, WhyLink, WhyNode, rfc3339};
use skep_store::View;

use super::crashes::crashes;
use super::history::TaskHistory;
use super::{task, volumes};
use crate::views::tasks::lost_node;

/// Maximum number of tasks to explain for one service: one for each distinct problem.
const PARTS_MAX: usize = 5;

pub(super) fn explain(view: &View, service: &Service, now: Timestamp) -> Why {
    let counts = view.task_counts(service.id);
    let wanted = service.spec.mode.replicas().unwrap_or(counts.slots.into());
    let (running, complete) = (u64::from(counts.running), u64::from(counts.complete));
    let done = if service.spec.mode.is_job() { complete } else { running };
    let problems = problems(view, service);
    let waits =
        problems.iter().any(|problem| problem.task.node.is_none() && !problem.task.status.state.is_ended());
    let is_cut_off = |verdict: &Verdict| verdict.rank == Err(skep_manager::Refusal::Unreachable);
    // Tasks on such a node run but get no traffic, so it is worth showing even if none waits.
    let has_unreachable = view.nodes().any(|node| node.status.unreachable)
        && skep_manager::explain(view, service.id, now).iter().any(is_cut_off);
    let (state, reason) = judged(view, service, (done, wanted), &problems);
    let (state, reason) = match crashes(view, service, state, now).filter(|_| state == "ok") {
        Some(failure) => ("failing", format!("its tasks keep crashing: {failure}")),
        None => (state, reason),
    };
    let notes = [
        volumes::left_behind(view, service, now),
        super::crashes::clean_exits(view, service, now),
        absent_node(view, service),
        draining_node(view, service),
        super::job::earlier_run(view, service),
        release_note(view, service),
    ];
    let reason = notes.into_iter().flatten().fold(reason, |reason, note| format!("{reason}; {note}"));
    let moves = volumes::moves(view, service).into_iter();
    let moves = moves.map(|(at, what)| WhyLink { at: rfc3339(at), by: "scheduler".into(), what });
    let parts = problems.iter().take(PARTS_MAX).map(|problem| {
        let mut part = task::explain(view, &TaskHistory::of(view, problem.task), now);
        // The verdicts on the nodes are shown once, for the service.
        part.nodes.clear();
        part
    });
    Why {
        kind: "service".into(),
        id: service.id.to_string(),
        name: service.spec.name.clone(),
        state: state.into(),
        reason,
        chain: chain(service).into_iter().chain(moves).collect(),
        nodes: if waits || has_unreachable { verdicts(view, service.id, now) } else { Vec::new() },
        log_tail: first_failure(service).map(|failure| failure.log_tail.clone()).unwrap_or_default(),
        next: volumes::way_out(view, service).unwrap_or_else(|| next(service)),
        parts: parts.collect(),
    }
}

/// A node that keeps tasks of the service, but can neither report nor stop them now.
fn absent_node(view: &View, service: &Service) -> Option<String> {
    let mut nodes = view.service_tasks(service.id).filter_map(|task| lost_node(view, task));
    let node = nodes.find(|node| node.may_be_there())?;
    Some(format!(
        "changes to its tasks on {} have to wait: {}",
        node.description.hostname, node.status.message
    ))
}

fn draining_node(view: &View, service: &Service) -> Option<String> {
    let running = view.wanted_tasks(service.id).filter(|task| task.status.state == TaskState::Running);
    let node = running.filter_map(|task| view.node(task.node?)).find(|node| node.is_draining())?;
    let until = match service.spec.mode {
        mode if mode.is_job() => "they have finished",
        mode if mode.is_global() => "all other tasks have left",
        _ => "others can take over",
    };
    Some(format!("{} is draining, and keeps its tasks until {until}", node.description.hostname))
}

fn release_note(view: &View, service: &Service) -> Option<String> {
    if service.pruned.is_some() {
        return Some(
            "it is no longer in the stack file, and is removed when the release has succeeded".into(),
        );
    }
    let proven = skep_manager::serving_release(view, service)?;
    Some(format!(
        "the last release that has worked is {} ({})",
        proven.spec_version, proven.spec.task.container.image
    ))
}

/// Only the state and its reason. `counts` are the tasks that run, and those that should.
pub(crate) fn state_of(view: &View, service: &Service, counts: (u64, u64)) -> (&'static str, String) {
    judged(view, service, counts, &problems(view, service))
}

/// The scheduler's verdict on each node for one more task. Nodes that fit come first, best one first.
pub(super) fn verdicts(view: &View, service: ServiceId, now: Timestamp) -> Vec<WhyNode> {
    let mut all = skep_manager::explain(view, service, now);
    all.sort_by_key(|verdict| *verdict.rank.as_ref().unwrap_or(&usize::MAX));
    let volume = all.iter().find_map(|verdict| verdict.usage.volumes.first());
    all.iter().map(|verdict| verdict_of(verdict, volume)).collect()
}

/// `volume` is one of the service's volumes that some node has.
fn verdict_of(verdict: &Verdict, volume: Option<&String>) -> WhyNode {
    let usage = &verdict.usage;
    let verdict_text = match &verdict.rank {
        Err(refusal) => refusal.to_string(),
        Ok(rank) => {
            let failures = match usage.recent_failures {
                0 => String::new(),
                count => format!("; recent failures: {count}"),
            };
            let lacking = volume.filter(|volume| !usage.volumes.contains(volume));
            let lacks = lacking
                .map(|volume| format!("; only for a new slot, as it lacks volume {volume}"))
                .unwrap_or_default();
            format!(
                "ranks no. {rank}{lacks}; tasks on it: {} of this service, {} in total{failures}",
                usage.service_tasks, usage.tasks
            )
        }
    };
    WhyNode { node: verdict.hostname.clone(), fits: verdict.rank.is_ok(), verdict: verdict_text }
}

/// A problem that keeps tasks from running: one task as an example, and the number of tasks that have it.
struct TaskProblem<'a> {
    task: &'a Task,
    count: usize,
}

impl TaskProblem<'_> {
    /// The problem as text: `2 pending: no suitable node`.
    fn words(&self) -> String {
        let status = &self.task.status;
        let cause = if status.error.is_empty() { &status.message } else { &status.error };
        format!("{} {}: {cause}", self.count, status.state)
    }
}

/// Groups tasks by state and error. The newest task represents its group, and the largest group comes first.
fn problems<'a>(view: &'a View, service: &Service) -> Vec<TaskProblem<'a>> {
    let mut by_error: BTreeMap<(TaskState, &str), TaskProblem<'a>> = BTreeMap::new();
    let waiting = view.wanted_tasks(service.id).filter(|task| task.status.state != TaskState::Running);
    let current = view.failed_tasks(service.id).filter(|task| task.spec_version == service.spec_version);
    for task in waiting.chain(current) {
        if task.status.state == TaskState::Complete {
            continue;
        }
        let key = (task.status.state, &*task.status.error);
        let problem = by_error.entry(key).or_insert(TaskProblem { task, count: 0 });
        problem.count += 1;
        if task.meta.created_at > problem.task.meta.created_at {
            problem.task = task;
        }
    }
    let mut all: Vec<TaskProblem<'_>> = by_error.into_values().collect();
    all.sort_by_key(|problem| std::cmp::Reverse((problem.count, problem.task.meta.created_at)));
    all
}

/// The service's state as a word and a sentence.
fn judged(
    view: &View,
    service: &Service,
    (done, wanted): (u64, u64),
    problems: &[TaskProblem<'_>],
) -> (&'static str, String) {
    if !service.endpoint.error.is_empty() {
        return ("waiting", service.endpoint.error.clone());
    }
    if let Some(steps) = service.failed_steps() {
        return ("failing", steps.to_string());
    }
    if let Some(state) = super::job::between_runs(service) {
        return state;
    }
    let is_done = service.spec.task.restart.condition != RestartCondition::Any
        && !service.spec.mode.is_job()
        && u64::from(view.task_counts(service.id).complete) >= wanted.max(1);
    let done = if is_done { wanted } else { done };
    let what = if is_done || service.spec.mode.is_job() { "tasks are complete" } else { "tasks run" };
    let count = format!("{done} of {wanted} {what}");
    if let Some(update) = service.update.as_deref().filter(|update| update.state != UpdateState::Completed) {
        if update.is_trial() && !(update.held && update.canary == skep_model::CanaryState::Trying) {
            return (if update.held { "paused" } else { "updating" }, format!("{count}; {}", update.message));
        }
        if update.held {
            return ("paused", format!("{count}; a user has paused the update"));
        }
        let state = match update.state {
            UpdateState::Paused | UpdateState::RollbackPaused => "paused",
            UpdateState::RollbackCompleted => "rolled back",
            _ => "updating",
        };
        // While the new task waits for a node, the old one keeps running.
        let refused = |problem: &&TaskProblem<'_>| {
            let status = &problem.task.status;
            !status.error.is_empty() && (done < wanted || !status.state.is_ended())
        };
        let held_up = problems.iter().find(refused).filter(|_| update.state.is_running());
        let held_up = held_up.map(|problem| format!("; {}", problem.words())).unwrap_or_default();
        return (state, format!("{count}; {}{held_up}", update.message));
    }
    match problems.first() {
        None if done >= wanted => ("ok", count),
        None => ("waiting", count),
        Some(problem) if done >= wanted => ("ok", format!("{count}; before: {}", problem.words())),
        Some(problem) => {
            let state = if problem.task.status.state.is_ended() { "failing" } else { "waiting" };
            (state, format!("{count}; {}", problem.words()))
        }
    }
}

fn chain(service: &Service) -> Vec<WhyLink> {
    let link = |at, by: &str, what: String| WhyLink { at: rfc3339(at), by: by.to_owned(), what };
    let mut chain =
        vec![link(service.meta.created_at, "user", format!("service {} was created", service.spec.name))];
    if let Some(update) = service.update.as_deref() {
        if let Some(before) = service.previous_spec.as_deref() {
            let what = format!(
                "service {} got release {}: {}",
                service.spec.name,
                service.spec_version,
                super::spec_change::changes(before, &service.spec)
            );
            chain.push(link(update.started_at, "user", what));
        }
        if let Some(failure) = update.first_failure.as_deref() {
            let task = failure.task.map(|task| task.to_string()).unwrap_or_default();
            let what = match update.failures {
                _ if failure.task.is_none() => failure.error.clone(),
                0 | 1 => format!("task {task} failed during the update: {}", failure.error),
                count => format!("{count} tasks failed during the update, first {task}: {}", failure.error),
            };
            chain.push(link(update.completed_at.unwrap_or(update.started_at), "orchestrator", what));
        }
        if let Some(at) = update.completed_at {
            chain.push(link(at, "orchestrator", update.message.clone()));
        }
    }
    chain
}

fn first_failure(service: &Service) -> Option<&UpdateFailure> {
    let of_update = || service.update.as_ref()?.first_failure.as_deref();
    service.failed_steps().and_then(|steps| steps.failure.as_deref()).or_else(of_update)
}

fn next(service: &Service) -> String {
    let name = &service.spec.name;
    let fix = match service.spec.labels.contains_key(skep_model::KEEP_DATA_LABEL) {
        true => "fix the problem in the compose file and run skep up".to_owned(),
        false => format!("fix the problem, e.g. skep service update --image IMAGE {name}"),
    };
    match service.update.as_deref().map(|update| update.state) {
        _ if service.failed_steps().is_some() => {
            "nothing, until you deploy again, which runs all its steps again".into()
        }
        _ if service.update.as_ref().is_some_and(|update| update.held) => {
            format!(
                "nothing, until you continue (skep service resume {name}) or go back (skep service rollback {name})"
            )
        }
        Some(UpdateState::Paused) => format!(
            "nothing, until you roll back (skep service rollback {name}) or {fix}; an update without changes \
             retries the failed tasks"
        ),
        Some(UpdateState::RollbackPaused) => {
            format!("nothing, until you {fix}; an update without changes continues the rollback")
        }
        _ => String::new(),
    }
}
