//! Describes nodes, services and tasks in short.

use std::collections::BTreeMap;
use std::time::Duration;

use skep_api_base::plan::change_summary;
use skep_manager::Staleness;
use skep_manager::health::{Problem, ServiceHealth, ServiceState, lost_node, task_counts};
use skep_model::{
    Finding, Node, NodeId, NodeMessage, NodeState, PortConfig, STACK_LABEL, Service, Task, TaskId, TaskState,
    Timestamp, UpdateOrder,
};
use skep_rest::{JobOverview, NodeOverview, ServiceOverview, TaskOverview};
use skep_store::View;

pub(super) type Tasks = BTreeMap<TaskId, TaskOverview>;

pub(super) fn seconds(at: Timestamp) -> u64 {
    Duration::from_nanos(at.as_nanos()).as_secs()
}

/// A swarm stores no name. That of its oldest manager is the same on all managers, and outlasts elections.
pub(super) fn swarm_name(view: &View) -> String {
    let oldest = view.managers().min_by_key(|node| (node.meta.created_at, node.id));
    oldest.map(|node| node.description.hostname.clone()).unwrap_or_default()
}

pub(super) fn node(node: &Node, leader: Option<NodeId>) -> NodeOverview {
    let (status, description) = (&node.status, &node.description);
    NodeOverview {
        name: description.hostname.clone(),
        role: if leader == Some(node.id) { "leader".into() } else { node.role.to_string() },
        state: status.state.to_string(),
        problem: match status.state {
            NodeState::Ready if description.disk_full => "its disk is full, so it gets no new tasks".into(),
            NodeState::Ready if !description.can_write() => {
                "it cannot write to its disk, so it gets no tasks".into()
            }
            NodeState::Ready if status.unreachable => {
                "other nodes cannot reach it, so it gets no new tasks with networks or ports".into()
            }
            NodeState::Ready => String::new(),
            _ if status.message == NodeMessage::None => "it does not answer".into(),
            _ => status.message.to_string(),
        },
        availability: node.spec.availability.to_string(),
        address: status.address.clone(),
        cpus: description.nano_cpus / 1_000_000_000,
        memory: description.memory_bytes,
        version: description.engine_version.clone(),
        labels: node.spec.labels.clone(),
    }
}

/// The state, the reason, and the reason without the count.
fn verdict(health: &ServiceHealth) -> (&'static str, String, String) {
    let has_left_data = health.problems.iter().any(|it| matches!(it, Problem::DataLeftBehind { .. }));
    let state = if health.state == ServiceState::Ok && has_left_data {
        "data left behind"
    } else {
        health.state.word()
    };
    let texts = health
        .crash()
        .map_or_else(|| [health.summary(), health.cause.clone()], |it| [it.to_string(), it.to_string()]);
    let [reason, cause] = texts.map(|text| {
        let others = health.other_problems().map(Problem::to_string);
        Vec::from_iter(Some(text).filter(|it| !it.is_empty()).into_iter().chain(others)).join("; ")
    });
    (state, reason, cause)
}

/// `errors` is the finding about its requests, if most of them fail.
pub(super) fn service(
    view: &View,
    service: &Service,
    tasks: &Tasks,
    errors: Option<&Finding>,
    now: Timestamp,
) -> ServiceOverview {
    let (spec, (running, desired)) = (&service.spec, task_counts(view, service));
    let (state, reason, cause) = match (verdict(&ServiceHealth::of(view, service, now)), errors) {
        (("ok", ..), Some(errors)) => {
            (ServiceState::Failing.word(), errors.failed.clone(), errors.failed.clone())
        }
        (of_tasks, _) => of_tasks,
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
        cause,
        ports: service.endpoint.ports.iter().map(port).collect(),
        up_to_date: tasks.values().filter(|task| task.state == "running" && !task.outdated).count() as u64,
        parallelism: update.parallelism,
        start_first: update.order == UpdateOrder::StartFirst,
        rollback: skep_manager::rollback_target(view, service, Default::default())
            .map(|before| change_summary(spec, &before.spec))
            .unwrap_or_default(),
        release: service.spec_version,
        restarts: view.wanted_tasks(service.id).map(|task| u64::from(task.restart_count())).sum(),
        next_batch_at: next_batch(view, service, tasks, now).map(seconds),
        job: job(view, service, state),
    }
}

/// When a rollout that waits out its delay replaces the next tasks.
fn next_batch(view: &View, service: &Service, tasks: &Tasks, now: Timestamp) -> Option<Timestamp> {
    let update = service.update.as_ref().filter(|update| update.state.is_running())?;
    let delay = if update.state.is_rollback() { service.spec.rollback } else { service.spec.update }?.delay;
    let is_outdated = |task: &Task| tasks.get(&task.id).is_some_and(|row| row.outdated);
    view.wanted_tasks(service.id).find(|task| is_outdated(task))?;
    let steps =
        view.wanted_tasks(service.id).filter(|task| !is_outdated(task)).flat_map(|task| &task.timeline);
    let starts = steps.filter(|(state, at)| *state == TaskState::Running && *at >= update.started_at);
    starts.map(|(_, at)| at.plus(delay)).filter(|end| *end > now).min()
}

/// `state` is that of the service, which calls a job `waiting` until it is complete.
fn job(view: &View, service: &Service, state: &str) -> Option<JobOverview> {
    let run = service.spec.mode.is_job().then(|| service.job.unwrap_or_default())?;
    let schedule = service.schedule();
    let wanted = || view.wanted_tasks(service.id);
    let state = match state {
        "ok" if schedule.is_some() => "scheduled",
        "ok" => "complete",
        "waiting" if wanted().any(|task| task.is_assigned() && !task.status.state.is_ended()) => "running",
        other => other,
    };
    let is_over = wanted().all(|task| task.status.state.is_ended());
    Some(JobOverview {
        state: state.into(),
        run: service.job.map_or(0, |run| run.iteration + 1),
        schedule: schedule.map(ToString::to_string).unwrap_or_default(),
        next_at: schedule.and(service.runs.as_ref()).map(|runs| seconds(runs.next_at)),
        started_at: seconds(run.started_at),
        ended_at: wanted().map(|task| seconds(task.status.at)).max().filter(|_| is_over),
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
        since: seconds(task.status.at),
        error: task.status.error_text().to_string(),
        outdated: staleness.is_stale(task),
        restarts: task.restart_count(),
    };
    shown.map(|task| (task.id, row(task))).collect()
}

fn task_state(view: &View, task: &Task) -> &'static str {
    match task.status.state {
        _ if lost_node(view, task).is_some() => "unknown",
        _ if !task.is_wanted() => "stopping",
        state if task.restart_count() > 0 && task.node.is_some() && state < TaskState::Starting => {
            "restarting"
        }
        state => state.word(),
    }
}
