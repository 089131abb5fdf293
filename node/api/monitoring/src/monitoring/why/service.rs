//! Explains the state of a service.

use skep_manager::health::{Problem, ServiceHealth, abandoned_volumes, lost_node, troubled_tasks};
use skep_manager::{Verdict, way_back};
use skep_model::{
    CanaryState, ReleaseCause, Service, ServiceId, TaskState, Timestamp, UpdateFailure, UpdateState,
};
use skep_rest::{Why, WhyLink, WhyNode, rfc3339};
use skep_store::View;

use super::history::TaskHistory;
use super::{task, volumes};

/// Maximum number of tasks to explain for one service: one for each distinct problem.
const PARTS_MAX: usize = 5;

/// They leave no ended task behind that would tell of them.
fn local_restarts(view: &View, service: &Service) -> Option<String> {
    let task = view.wanted_tasks(service.id).find(|task| task.status.local_restarts() > 0)?;
    Some(format!("a task was {}", task.status.message))
}

pub(super) fn explain(view: &View, service: &Service, now: Timestamp) -> Why {
    let (health, groups) = (ServiceHealth::of(view, service, now), troubled_tasks(view, service));
    let waits =
        groups.iter().any(|group| group.newest.node.is_none() && !group.newest.status.state.is_ended());
    let is_cut_off = |verdict: &Verdict| verdict.rank == Err(skep_manager::Refusal::Unreachable);
    // Tasks on such a node run but get no traffic, so it is worth showing even if none waits.
    let has_unreachable = view.nodes().any(|node| node.status.unreachable)
        && skep_manager::explain(view, service.id, now).iter().any(is_cut_off);

    let notes = [
        absent_node(view, service),
        draining_node(view, service),
        earlier_run(view, service),
        release_note(view, service),
        local_restarts(view, service),
    ];
    let notes = health.other_problems().map(Problem::to_string).chain(notes.into_iter().flatten());
    let reason = notes.fold(health.summary(), |reason, note| format!("{reason}; {note}"));
    let moves = abandoned_volumes(view, service).into_iter();
    let moves = moves.map(|(at, what)| WhyLink { at: rfc3339(at), by: "scheduler".into(), what });
    let parts = groups.iter().take(PARTS_MAX).map(|group| {
        let mut part = task::explain(view, &TaskHistory::of(view, group.newest), now);
        // The verdicts on the nodes are shown once, for the service.
        part.nodes.clear();
        part
    });
    Why {
        kind: "service".into(),
        id: service.id.to_string(),
        name: service.spec.name.clone(),
        state: health.state.word().into(),
        reason,
        chain: chain(service).into_iter().chain(moves).collect(),
        nodes: if waits || has_unreachable { verdicts(view, service.id, now) } else { Vec::new() },
        log_tail: first_failure(service).map(|failure| failure.log_tail.clone()).unwrap_or_default(),
        next: volumes::way_out(view, service).unwrap_or_else(|| next(view, service)),
        parts: parts.collect(),
    }
}

/// A node that keeps tasks of the service, but can neither report nor stop them now.
fn absent_node(view: &View, service: &Service) -> Option<String> {
    let mut nodes = view.service_tasks(service.id).filter_map(|task| lost_node(view, task));
    let node = nodes.find(|node| node.may_be_up())?;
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
    let Some(proven) = skep_manager::serving_release(view, service) else {
        let note =
            "its earlier routes, ports and schedule stay until a deployment of its stack has succeeded";
        return service.spec_before().map(|_| note.to_owned());
    };
    Some(format!(
        "the last release that has worked is {} ({})",
        proven.spec_version, proven.spec.task.container.image
    ))
}

/// Names the task of an earlier run for which the job waits.
fn earlier_run(view: &View, service: &Service) -> Option<String> {
    let task = skep_manager::unfinished_tasks(view, service).first()?.id;
    Some(format!(
        "it waits for task {task} of an earlier run: to end that, run \"skep job stop {}\"",
        service.spec.name
    ))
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
                "rank {rank}{lacks}; tasks on it: {} of this service, {} in total{failures}",
                usage.service_tasks, usage.tasks
            )
        }
    };
    WhyNode { node: verdict.hostname.clone(), fits: verdict.rank.is_ok(), verdict: verdict_text }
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
                skep_api_base::plan::change_summary(before, &service.spec)
            );
            chain.push(link(update.started_at, "user", what));
        }
        if let Some(failure) = update.first_failure.as_deref() {
            let task = failure.task.map(|task| task.to_string()).unwrap_or_default();
            let what = match update.failures {
                _ if failure.task.is_none() => failure.error.to_string(),
                0 | 1 => format!("task {task} failed during the update: {}", failure.error),
                count => format!("{count} tasks failed during the update, first {task}: {}", failure.error),
            };
            chain.push(link(update.completed_at.unwrap_or(update.started_at), "orchestrator", what));
        }
        if let Some(at) = update.completed_at {
            chain.push(link(at, "orchestrator", update.message.to_string()));
        }
    }
    chain
}

fn first_failure(service: &Service) -> Option<&UpdateFailure> {
    let of_update = || service.update.as_ref()?.first_failure.as_deref();
    service.failed_steps().and_then(|steps| steps.failure.as_deref()).or_else(of_update)
}

fn next(view: &View, service: &Service) -> String {
    let name = &service.spec.name;
    let is_rotation = service.releases.wanted.cause == ReleaseCause::Rotation;
    let fix = match service.spec.labels.contains_key(skep_model::KEEP_DATA_LABEL) {
        _ if is_rotation => "run skep secret update again with a correct content".to_owned(),
        true => "fix the problem in the compose file and run skep up".to_owned(),
        false => format!("fix the problem, e.g. skep service update --image IMAGE {name}"),
    };
    match service.update.as_deref().map(|update| update.state) {
        _ if service.failed_steps().is_some() && is_rotation => {
            "run skep secret update again: with a correct content, or with --skip-pre-start".into()
        }
        _ if service.failed_steps().is_some() => "deploy again, which reruns all its steps".into(),
        _ if service
            .update
            .as_ref()
            .is_some_and(|it| it.held && it.canary == CanaryState::TooFewRequests) =>
        {
            format!(
                "wait for more requests, or decide now (skep service promote {name}, or skep service rollback {name})"
            )
        }
        _ if service.update.as_ref().is_some_and(|update| update.held) => {
            format!("continue (skep service resume {name}) or roll back (skep service rollback {name})")
        }
        Some(UpdateState::Paused) => format!(
            "roll back ({}) or {fix}; an update without changes retries the failed tasks",
            way_back(view, service)
        ),
        Some(UpdateState::RollbackPaused) => {
            format!("{fix}; an update without changes continues the rollback")
        }
        _ => String::new(),
    }
}
