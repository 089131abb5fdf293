//! The data of a task that explanations use.

use skep_api_base::http::refusal::Refusal;
use skep_api_base::views::tasks::task_in_slot;
use skep_model::{Dismissal, NodeId, ServiceId, Task, TaskId, TaskRecord, TaskState, TaskStatus, Timestamp};
use skep_rest::ErrorCode;
use skep_store::{FindError, View};

/// What is known of a task, whether it still exists or only its record is left.
#[derive(Clone, Debug)]
pub(super) struct TaskHistory {
    pub(super) id: TaskId,
    pub(super) made_at: Timestamp,
    pub(super) service: ServiceId,
    pub(super) service_name: String,
    pub(super) spec_version: u64,
    pub(super) slot: u32,
    pub(super) node: Option<NodeId>,
    pub(super) node_name: String,
    pub(super) desired: TaskState,
    pub(super) status: TaskStatus,
    pub(super) timeline: Vec<(TaskState, Timestamp)>,
    /// Why the task was told to stop.
    pub(super) dismissed: Option<Dismissal>,
    /// The task that it replaced.
    pub(super) replaces: Option<TaskId>,
    /// The earliest time at which it may start.
    pub(super) not_before: Timestamp,
    /// Whether the task has been removed and only its record is left.
    pub(super) gone: bool,
}

impl TaskHistory {
    /// Finds a task by id, unique prefix of an id, or `service.slot` for the newest task in that slot.
    pub(super) fn find(view: &View, reference: &str) -> Result<Option<Self>, Refusal> {
        if let Some(task) = task_in_slot(view, reference) {
            return Ok(Some(Self::of(view, task)));
        }
        match view.find_task(reference) {
            Ok(task) => return Ok(Some(Self::of(view, task))),
            Err(error @ FindError::Ambiguous { .. }) => return Err(error.into()),
            Err(FindError::NotFound { .. }) => {}
        }
        let mut recorded = view.task_records().filter(|record| record.id.to_string().starts_with(reference));
        match (recorded.next(), recorded.count()) {
            (Some(record), 0) => Ok(Some(Self::recorded(record))),
            (Some(_), more) => {
                let text = format!("task {reference} is ambiguous ({} matches found)", more + 1);
                Err(Refusal::malformed(text).coded(ErrorCode::Ambiguous))
            }
            (None, _) => Ok(None),
        }
    }

    /// The data of a task that still exists.
    pub(super) fn of(view: &View, task: &Task) -> Self {
        let node = task.node.and_then(|id| view.node(id));
        let restarts = task.restarts.as_deref();
        Self {
            id: task.id,
            made_at: task.meta.created_at,
            service: task.service,
            service_name: view
                .task_spec(task)
                .map_or_else(|| task.service.to_string(), |spec| spec.name.clone()),
            spec_version: task.spec_version,
            slot: task.slot,
            node: task.node,
            node_name: node.map(|node| node.description.hostname.clone()).unwrap_or_default(),
            desired: task.desired,
            status: task.status.clone(),
            timeline: task.timeline.to_vec(),
            dismissed: task.dismissed.as_deref().cloned(),
            replaces: restarts.and_then(|history| history.replaces),
            not_before: restarts.map_or(Timestamp::NEVER, |history| history.not_before),
            gone: false,
        }
    }

    fn recorded(record: &TaskRecord) -> Self {
        Self {
            id: record.id,
            made_at: record.made_at,
            service: record.service,
            service_name: record.service_name.clone(),
            spec_version: record.spec_version,
            slot: record.slot,
            node: record.node,
            node_name: record.node_name.clone(),
            desired: record.desired,
            status: record.status.clone(),
            timeline: record.timeline.to_vec(),
            dismissed: record.dismissed.as_deref().cloned(),
            replaces: None,
            not_before: Timestamp::NEVER,
            gone: true,
        }
    }

    /// The task's name: `web.3`, or `web.host1` for a global service.
    pub(super) fn name(&self) -> String {
        match self.slot {
            0 => format!("{}.{}", self.service_name, self.place()),
            slot => format!("{}.{slot}", self.service_name),
        }
    }

    /// The name of its node, or the node's id if the name is unknown.
    pub(super) fn place(&self) -> String {
        match self.node {
            Some(id) if self.node_name.is_empty() => id.to_string(),
            _ => self.node_name.clone(),
        }
    }
}
