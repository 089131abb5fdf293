//! Derives events of tasks and rollouts from the store, which also knows those of nodes that are down.

use std::collections::BTreeSet;

use skep_manager::health::failure_summary;
use skep_model::{
    Dismissal, Kind, Service, ServiceId, Task, TaskId, TaskRecord, TaskState, TaskStatus, Timestamp,
    UpdateState,
};
use skep_rest::EventOverview;
use skep_store::View;

use super::daemon_events::{ERROR, INFO, WARNING, milliseconds};

/// Remembers which events a client has been sent.
#[derive(Default)]
pub(super) struct StoreEvents {
    version: u64,
    tasks: BTreeSet<(TaskId, TaskState)>,
    rollouts: BTreeSet<(ServiceId, Timestamp, &'static str)>,
}

/// What a task and the record of a deleted one have in common.
pub(super) struct TaskFacts<'a> {
    id: TaskId,
    service: &'a str,
    slot: u32,
    hostname: &'a str,
    status: &'a TaskStatus,
    timeline: &'a [(TaskState, Timestamp)],
    dismissed: Option<&'a Dismissal>,
}

impl StoreEvents {
    /// The events that no earlier call has returned.
    pub(super) fn unsent(&mut self, view: &View) -> Vec<EventOverview> {
        let kinds = [Kind::Task, Kind::TaskRecord, Kind::Service];
        if self.version > 0 && kinds.into_iter().all(|kind| view.changed_at(kind) <= self.version) {
            return Vec::new();
        }
        let sent = std::mem::replace(self, Self { version: view.version(), ..Self::default() });
        let mut events = Vec::new();
        let tasks = view.tasks().map(|task| TaskFacts::of(view, task));
        for task in tasks.chain(view.task_records().map(|record| TaskFacts::recorded(record))) {
            for (state, at) in task.end_and_start() {
                self.tasks.insert((task.id, state));
                events.extend((!sent.tasks.contains(&(task.id, state))).then(|| task.event(state, at)));
            }
        }
        for service in view.services() {
            let Some(update) = &service.update else { continue };
            let key = (service.id, update.started_at, update.state.word());
            self.rollouts.insert(key);
            events.extend(rollout(service).filter(|_| !sent.rollouts.contains(&key)));
        }
        events
    }
}

impl<'a> TaskFacts<'a> {
    pub(super) fn of(view: &'a View, task: &'a Task) -> Self {
        Self {
            id: task.id,
            service: view.task_spec(task).map_or("", |spec| &spec.name),
            slot: task.slot,
            hostname: task.node.and_then(|id| view.node(id)).map_or("", |node| &node.description.hostname),
            status: &task.status,
            timeline: &task.timeline,
            dismissed: task.dismissed.as_deref(),
        }
    }

    fn recorded(record: &'a TaskRecord) -> Self {
        Self {
            id: record.id,
            service: &record.service_name,
            slot: record.slot,
            hostname: &record.node_name,
            status: &record.status,
            timeline: &record.timeline,
            dismissed: record.dismissed.as_deref(),
        }
    }

    /// Newest first, like the list that they go into: a short task has the same time for both.
    pub(super) fn end_and_start(&self) -> impl Iterator<Item = (TaskState, Timestamp)> + use<> {
        let start = self.timeline.iter().find(|step| step.0 == TaskState::Running).copied();
        self.status.state.is_ended().then_some((self.status.state, self.status.at)).into_iter().chain(start)
    }

    pub(super) fn event(&self, state: TaskState, at: Timestamp) -> EventOverview {
        let (severity, message) = match (state, self.dismissed) {
            (TaskState::Running, _) => (INFO, "started".into()),
            (TaskState::Complete, _) => (INFO, "completed".into()),
            (TaskState::Failed | TaskState::Rejected, _) => {
                (ERROR, format!("{state}: {}", failure_summary(self.status)))
            }
            (TaskState::Orphaned, _) => (WARNING, "lost with its node".into()),
            (_, Some(dismissal)) => (INFO, format!("stopped: {}", dismissal.why)),
            (_, None) => (INFO, "stopped".into()),
        };
        EventOverview {
            at: milliseconds(at),
            severity: severity.into(),
            kind: "task".into(),
            id: self.id.to_string(),
            name: match self.slot {
                0 => format!("{}.{}", self.service, self.hostname),
                slot => format!("{}.{slot}", self.service),
            },
            service: self.service.to_owned(),
            node: self.hostname.to_owned(),
            message,
        }
    }
}

/// None for a rollout that has only begun: the change of the service is an event already.
pub(super) fn rollout(service: &Service) -> Option<EventOverview> {
    let update = service.update.as_deref()?;
    let severity = match update.state {
        UpdateState::Updating => return None,
        UpdateState::Paused | UpdateState::RollbackPaused => ERROR,
        _ if update.state.is_rollback() && update.first_failure.is_some() => WARNING,
        _ => INFO,
    };
    Some(EventOverview {
        at: milliseconds(update.completed_at.unwrap_or(update.started_at)),
        severity: severity.into(),
        kind: "service".into(),
        id: service.id.to_string(),
        name: service.spec.name.clone(),
        service: service.spec.name.clone(),
        node: String::new(),
        message: update.message.to_string(),
    })
}
