//! Reads the logs of a service's containers on one node one by one, including those that start while the log is followed.

use std::collections::{BTreeSet, VecDeque};

use futures::stream::{self, BoxStream, StreamExt};
use skep_manager::ControlApi;
use skep_model::{
    NODE_ID_LABEL, NodeId, ObjectKey, SERVICE_ID_LABEL, ServiceId, TASK_ID_LABEL, Task, TaskId,
};
use skep_store::{Commit, View, Watch};

use super::merge::{LogMerge, LogSource};
use super::remote;
use super::service_log::ServiceLog;
use crate::context::api::Api;
use crate::host::containers::ContainerHost;
use crate::host::error::HostErrorKind;
use crate::host::logs::LogOptions;
use crate::host::swarm::SwarmState;

/// The lines of the log's containers on this node.
pub(super) async fn on_node(log: ServiceLog, node: NodeId) -> LogMerge {
    let Ok(control) = log.api.managing().map(|managing| managing.control) else {
        return LogMerge::ending(Vec::new());
    };
    let skep_logstore::LogQuery { service, task, since_ns, until_ns, tail, follow, .. } = log.query;
    let options =
        LogOptions { since_ns, until_ns: if until_ns == u64::MAX { 0 } else { until_ns }, tail, follow };
    let watch = control.store().watch(control.view().version());
    let mut logs = TaskLogs { log, control, service, node, options, watch, known: BTreeSet::new() };
    let sources = logs.look().await;
    if follow && task.is_none() {
        logs.log.clone().live(sources, logs.later())
    } else {
        LogMerge::ending(sources)
    }
}

struct TaskLogs {
    log: ServiceLog,
    control: ControlApi,
    service: ServiceId,
    node: NodeId,
    options: LogOptions,
    watch: Watch,
    known: BTreeSet<TaskId>,
}

impl TaskLogs {
    /// Opens the logs of tasks that have a container and were not seen before.
    async fn look(&mut self) -> Vec<LogSource> {
        let view = self.control.view();
        let mut found = Vec::new();
        for task in view.service_tasks(self.service) {
            if task.node == Some(self.node)
                && self.log.query.task.is_none_or(|asked| asked == task.id)
                && !self.known.contains(&task.id)
                && let Some(source) =
                    open(&self.log.api, &*self.log.containers, &view, task, self.options).await
            {
                self.known.insert(task.id);
                found.push(source);
            }
        }
        found
    }

    /// Streams the logs of later tasks, with all their lines, until the service is removed.
    fn later(mut self) -> BoxStream<'static, LogSource> {
        self.options.tail = None;
        let start = (self, VecDeque::new());
        stream::unfold(start, |(mut task_logs, mut found)| async move {
            loop {
                if let Some(source) = found.pop_front() {
                    return Some((source, (task_logs, found)));
                }
                if !task_logs.wait().await {
                    return None;
                }
                found.extend(task_logs.look().await);
            }
        })
        .boxed()
    }

    /// Waits until a task of the service changes. Returns false if the service has been removed.
    async fn wait(&mut self) -> bool {
        while self.control.view().service(self.service).is_some() {
            let touched = match self.watch.next().await {
                Ok(commit) => touches(&commit, self.service),
                Err(_) => {
                    self.watch = self.control.store().watch(self.control.view().version());
                    true
                }
            };
            if touched {
                return true;
            }
        }
        false
    }
}

/// Opens the log of a task's container. Returns `None` if it has no container (yet).
async fn open(
    api: &Api,
    container_host: &dyn ContainerHost,
    view: &View,
    task: &Task,
    options: LogOptions,
) -> Option<LogSource> {
    let attributes = attributes(task.node?, task.service, task.id);
    let Some(container) = container_host.task_container(task.id) else {
        let here = matches!(api.swarm.swarm(), SwarmState::Member(own) if Some(own.node) == task.node);
        let lines = if here { None } else { remote::open(api, view, task, options) };
        return lines.map(|lines| LogSource::new(attributes, lines));
    };
    let lines = match container_host.container_logs(&container, options).await {
        Ok(lines) => lines,
        // The container was removed in the meantime.
        Err(error) if error.kind == HostErrorKind::NotFound => return None,
        Err(error) => stream::iter([Err(error)]).boxed(),
    };
    Some(LogSource::new(attributes, lines))
}

fn touches(commit: &Commit, service: ServiceId) -> bool {
    commit.events.iter().any(|event| match (&event.key, &event.after) {
        (ObjectKey::Task(_), Some(skep_model::Object::Task(task))) => task.service == service,
        _ => false,
    })
}

/// The attributes that `details` adds to each line of a task. Clients use them to find the task's name.
pub(super) fn attributes(node: NodeId, service: ServiceId, task: TaskId) -> String {
    format!("{NODE_ID_LABEL}={node},{SERVICE_ID_LABEL}={service},{TASK_ID_LABEL}={task}")
}
