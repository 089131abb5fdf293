//! Explains the state of a task.

use std::time::Duration;

use skep_api_base::plan::change_summary;
use skep_model::units::precise_duration;
use skep_model::{Dismissal, RestartCondition, ServiceSpec, TaskMessageKind, TaskState, Timestamp};
use skep_rest::{Why, WhyLink, rfc3339};
use skep_store::View;

use super::history::TaskHistory;

/// Steps that took less time are shown without it.
const STEP_TIME_SHOWN: Duration = Duration::from_millis(100);

pub(super) fn explain(view: &View, history: &TaskHistory, now: Timestamp) -> Why {
    let waits = !history.gone && history.node.is_none() && history.status.state <= TaskState::Pending;
    let container = history.status.container.as_deref();
    Why {
        kind: "task".into(),
        id: history.id.to_string(),
        name: history.name(),
        state: history.status.state.to_string(),
        reason: reason(view, history, now),
        chain: chain(view, history),
        nodes: if waits { super::service::verdicts(view, history.service, now) } else { Vec::new() },
        log_tail: container.map(|container| container.log_tail.clone()).unwrap_or_default(),
        next: next(view, history, now),
        parts: Vec::new(),
    }
}

/// The cause of the task's state, in one sentence.
pub(super) fn reason(view: &View, history: &TaskHistory, now: Timestamp) -> String {
    let status = &history.status;
    if let Some(node) = lost(view, history) {
        return format!("its node {node} is down, so the task's real state is unknown");
    }
    if let Some(error) = &status.error {
        return error.to_string();
    }
    if let Some(dismissal) = history.dismissed.as_ref().filter(|_| !status.state.is_ended()) {
        return format!("it is being stopped: {}", dismissal.why);
    }
    match status.state {
        TaskState::New => "it waits for the scheduler".into(),
        TaskState::Pending => "it waits for a node".into(),
        TaskState::Ready if history.desired == TaskState::Ready && now < history.not_before => {
            format!("it waits another {} (restart delay)", precise_duration(history.not_before.since(now)))
        }
        TaskState::Ready => "its container is created and waits for the previous task to end".into(),
        TaskState::Starting if status.message.kind().is_waiting() => {
            format!("it is {}", status.message)
        }
        TaskState::Running if status.message.kind() == TaskMessageKind::StartedWithoutPort => {
            format!("it {}", status.message)
        }
        TaskState::Starting => "its container starts, or is not healthy yet".into(),
        TaskState::Running => format!("it has been running for {}", precise_duration(now.since(status.at))),
        TaskState::Complete => "its process ended by itself with exit code 0".into(),
        TaskState::Shutdown => match &history.dismissed {
            Some(dismissal) => format!("it was stopped: {}", dismissal.why),
            None => "it was stopped as requested".into(),
        },
        TaskState::Orphaned => "its node was lost for good".into(),
        _ => status.message.to_string(),
    }
}

/// The task's node, if it is down and the task was alive when it was last heard from.
fn lost(view: &View, history: &TaskHistory) -> Option<String> {
    if history.gone || !(TaskState::Assigned..=TaskState::Running).contains(&history.status.state) {
        return None;
    }
    let node = view.node(history.node?)?;
    (node.status.state == skep_model::NodeState::Down).then(|| node.description.hostname.clone())
}

fn chain(view: &View, history: &TaskHistory) -> Vec<WhyLink> {
    let mut chain = vec![spec_link(view, history)];
    chain.push(link(history.made_at, "orchestrator", made_because(view, history)));
    let mut before = history.made_at;
    let mut dismissed = history.dismissed.as_ref();
    for (state, at) in &history.timeline {
        if let Some(dismissal) = dismissed.take_if(|dismissal| dismissal.at <= *at) {
            chain.push(dismissal_link(dismissal));
        }
        chain.push(link(*at, owner(*state), step(history, *state, at.since(before))));
        before = *at;
    }
    if history.timeline.last().map(|(state, _)| *state) != Some(history.status.state)
        && history.status.at > before
    {
        let what = step(history, history.status.state, history.status.at.since(before));
        chain.push(link(history.status.at, owner(history.status.state), what));
    }
    chain.extend(dismissed.map(dismissal_link));
    chain
}

fn dismissal_link(dismissal: &Dismissal) -> WhyLink {
    link(dismissal.at, "orchestrator", format!("decided to stop the task: {}", dismissal.why))
}

/// The user's change to the service that led to this task.
fn spec_link(view: &View, history: &TaskHistory) -> WhyLink {
    let version = history.spec_version;
    let release = view.release(history.service, version);
    let at = release.map_or(history.made_at, |release| release.meta.created_at);
    let before = version.checked_sub(1).and_then(|number| view.release(history.service, number));
    let former = || {
        view.service(history.service).filter(|service| service.spec_version == version)?.previous_spec.clone()
    };
    let before = before.map(|release| release.spec.clone()).or_else(former);
    let what = match (release, before) {
        (Some(release), Some(before)) => {
            format!(
                "service {} got release {version}: {}",
                history.service_name,
                change_summary(&before, &release.spec)
            )
        }
        (_, _) if version <= 1 => format!("service {} was created", history.service_name),
        _ => format!("service {} got release {version}", history.service_name),
    };
    link(at, "user", what)
}

fn made_because(view: &View, history: &TaskHistory) -> String {
    let Some(former) = history.replaces else { return "the task was created".into() };
    let task = view.task(former).map(|task| (&task.status, task.dismissed.as_deref()));
    let record = || view.task_record(former).map(|record| (&record.status, record.dismissed.as_deref()));
    let ended = match task.or_else(record) {
        None => "which has been removed".to_owned(),
        Some((status, _)) if let Some(error) = &status.error => {
            format!("whose state is {}: {error}", status.state)
        }
        Some((_, Some(dismissal))) => format!("which had to stop: {}", dismissal.why),
        Some((status, None)) => format!("whose state is {}", status.state),
    };
    format!("the task was created in place of {former}, {ended}")
}

fn owner(state: TaskState) -> &'static str {
    match state {
        TaskState::New | TaskState::Remove => "orchestrator",
        TaskState::Pending | TaskState::Assigned => "scheduler",
        TaskState::Orphaned => "dispatcher",
        _ => "node",
    }
}

/// What a state means, and how long it took to reach it.
fn step(history: &TaskHistory, state: TaskState, took: Duration) -> String {
    let what = match state {
        TaskState::Pending => "found no node yet".to_owned(),
        TaskState::Assigned => format!("chose node {}", history.place()),
        TaskState::Accepted => "accepted the task".into(),
        TaskState::Preparing => "prepares the image and the container".into(),
        TaskState::Ready => "the container is created".into(),
        TaskState::Starting => "the container starts".into(),
        TaskState::Running => "the container runs".into(),
        TaskState::Complete => "the process ended with exit code 0".into(),
        TaskState::Shutdown => "the container was stopped".into(),
        TaskState::Failed | TaskState::Rejected => ended_badly(history, state),
        other => other.to_string(),
    };
    if took >= STEP_TIME_SHOWN { format!("{what} (after {})", precise_duration(took)) } else { what }
}

fn ended_badly(history: &TaskHistory, state: TaskState) -> String {
    let container = history.status.container.as_deref();
    let code = container.and_then(|container| container.exit_code).map(|code| format!(", exit code {code}"));
    let memory = if container.is_some_and(|container| container.oom_killed) { ", out of memory" } else { "" };
    format!("{state}: {}{}{memory}", history.status.error_text(), code.unwrap_or_default())
}

/// What happens next, according to the service's restart policy.
fn next(view: &View, history: &TaskHistory, now: Timestamp) -> String {
    if history.gone {
        return "the task has been removed; this is its record".into();
    }
    let Some(service) = view.service(history.service) else {
        return "its service was removed, so the task is removed too".into();
    };
    if history.desired >= TaskState::Shutdown {
        let newer = view
            .slot_tasks(history.service, history.slot)
            .find(|task| task.is_wanted() && (history.slot != 0 || task.node == history.node));
        return match newer {
            Some(task) => format!("its slot is served by task {}", task.id),
            None => "it is not replaced".into(),
        };
    }
    match history.status.state {
        TaskState::Failed | TaskState::Rejected | TaskState::Complete => {
            let gave_up = view.task(history.id).is_some_and(|task| skep_manager::gave_up(view, task));
            restart(history, &service.spec, gave_up, now)
        }
        _ => String::new(),
    }
}

fn restart(history: &TaskHistory, spec: &ServiceSpec, gave_up: bool, now: Timestamp) -> String {
    let policy = &spec.task.restart;
    let wanted = match policy.condition {
        RestartCondition::None => false,
        RestartCondition::OnFailure => history.status.state != TaskState::Complete,
        RestartCondition::Any => !spec.mode.is_job() || history.status.state != TaskState::Complete,
    };
    if !wanted {
        return format!("it is not restarted: the restart condition is {}", policy.condition);
    }
    if gave_up {
        return "it is not restarted: its restart policy has given up".into();
    }
    let bound = match policy.attempts_max {
        0 => String::new(),
        most => format!(", up to {most} times"),
    };
    let due = history.status.at.plus(policy.delay);
    if now < due {
        format!("another task takes its place in {}{bound}", precise_duration(due.since(now)))
    } else {
        format!("another task takes its place{bound}")
    }
}

fn link(at: Timestamp, by: &str, what: String) -> WhyLink {
    WhyLink { at: rfc3339(at), by: by.to_owned(), what }
}
