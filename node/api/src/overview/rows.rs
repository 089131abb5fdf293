//! Describes nodes, services and tasks in short.

use std::collections::BTreeMap;
use std::time::Duration;

use skep_manager::Staleness;
use skep_model::{
    Node, NodeId, NodeState, PortConfig, STACK_LABEL, Service, ServiceMode, Task, TaskId, TaskState,
    Timestamp, UpdateOrder,
};
use skep_rest::{NodeOverview, ServiceOverview, TaskOverview};
use skep_store::View;

use crate::resources::service::status;
use crate::resources::task::lost_node;
use crate::why::{changes, left_behind, state_of};

/// How long a failed task counts against its service.
const FAILURE_COUNTS: Duration = Duration::from_secs(60);

pub(super) type Tasks = BTreeMap<TaskId, TaskOverview>;

pub(super) fn node(node: &Node, leader: Option<NodeId>) -> NodeOverview {
    let (status, description) = (&node.status, &node.description);
    NodeOverview {
        name: description.hostname.clone(),
        role: if leader == Some(node.id) { "leader".into() } else { node.role.to_string() },
        state: status.state.to_string(),
        problem: match status.state {
            NodeState::Ready if description.disk_full => "its disk is full, so it gets no new tasks".into(),
            NodeState::Ready if status.unreachable => {
                "other nodes cannot reach it, so it gets no new tasks with networks or ports".into()
            }
            NodeState::Ready => String::new(),
            _ if status.message.is_empty() => "it does not answer".into(),
            _ => status.message.clone(),
        },
        availability: node.spec.availability.to_string(),
        address: status.address.clone(),
        cpus: description.nano_cpus / 1_000_000_000,
        memory: description.memory_bytes,
        version: description.engine_version.clone(),
        labels: node.spec.labels.clone(),
    }
}

/// The tasks of a service that run, and those that should. Of a job, complete ones count.
pub(crate) fn counts(view: &View, service: &Service) -> (u64, u64) {
    let status = status(view, service);
    match service.spec.mode {
        ServiceMode::Replicated { .. } | ServiceMode::Global => (status.running_tasks, status.desired_tasks),
        ServiceMode::ReplicatedJob { total_completions, .. } => (status.completed_tasks, total_completions),
        ServiceMode::GlobalJob => (status.completed_tasks, status.completed_tasks + status.desired_tasks),
    }
}

pub(super) fn service(view: &View, service: &Service, tasks: &Tasks, now: Timestamp) -> ServiceOverview {
    let (spec, (running, desired)) = (&service.spec, counts(view, service));
    let (state, reason) = state_of(view, service, (running, desired));
    // A rollback that a user has asked for needs no attention once it is done.
    let had_failure = service.update.as_ref().is_some_and(|update| update.first_failure.is_some());
    let state = if state == "rolled back" && !had_failure && running >= desired { "ok" } else { state };
    let (state, reason) =
        crashes(view, service, state, now).map_or((state, reason), |reason| ("failing", reason));
    let (state, reason) = match left_behind(view, service, now) {
        Some(warning) => {
            (if state == "ok" { "data left behind" } else { state }, format!("{reason}; {warning}"))
        }
        None => (state, reason),
    };
    let port = |port: &PortConfig| format!("{}:{}/{}", port.published, port.target, port.protocol);
    let update = spec.update.unwrap_or_default();
    ServiceOverview {
        name: spec.name.clone(),
        stack: spec.labels.get(STACK_LABEL).cloned().unwrap_or_default(),
        image: spec.task.container.image.clone(),
        mode: spec.mode.word().into(),
        running,
        desired,
        state: state.into(),
        reason,
        ports: service.endpoint.ports.iter().map(port).collect(),
        up_to_date: tasks.values().filter(|task| task.state == "running" && !task.outdated).count() as u64,
        parallelism: update.parallelism,
        start_first: update.order == UpdateOrder::StartFirst,
        rollback: service.rollback_spec().map(|before| changes(spec, &before)).unwrap_or_default(),
    }
}

/// Why the service's tasks keep failing. Such a service would look well each time that its tasks start again.
fn crashes(view: &View, service: &Service, state: &str, now: Timestamp) -> Option<String> {
    let needed = match state {
        "waiting" | "failing" => 1,
        "ok" | "rolled back" if !service.spec.mode.is_job() => 2,
        _ => return None,
    };
    let failed = view.failed_tasks(service.id).filter(|task| {
        task.spec_version == service.spec_version && now.since(task.status.at) < FAILURE_COUNTS
    });
    let failed: Vec<_> = failed.collect();
    let last = &failed.iter().max_by_key(|task| task.status.at).filter(|_| failed.len() >= needed)?.status;
    let error = last.error.strip_prefix("task: ").unwrap_or(&last.error);
    Some(match last.container.as_ref().and_then(|container| container.log_tail.last()) {
        Some(line) => format!("{error}; its last line: {line}"),
        None => error.to_owned(),
    })
}

pub(super) fn tasks(view: &View, service: &Service) -> Tasks {
    let staleness = Staleness::new(view, service);
    let shown =
        view.service_tasks(service.id).filter(|task| task.is_wanted() || !task.status.state.is_ended());
    let row = |task: &Task| TaskOverview {
        service: task.service.to_string(),
        node: task.node.map(|node| node.to_string()).unwrap_or_default(),
        slot: task.slot,
        state: task_state(view, task).into(),
        since: Duration::from_nanos(task.status.at.as_nanos()).as_secs(),
        error: task.status.error.to_string(),
        outdated: staleness.is_stale(task),
    };
    shown.map(|task| (task.id, row(task))).collect()
}

fn task_state(view: &View, task: &Task) -> &'static str {
    let follows_an_end = task.restarts.as_ref().is_some_and(|restarts| restarts.attempts > 0);
    match task.status.state {
        _ if lost_node(view, task).is_some() => "unknown",
        _ if !task.is_wanted() => "stopping",
        state if follows_an_end && task.node.is_some() && state < TaskState::Starting => "restarting",
        state => state.word(),
    }
}
