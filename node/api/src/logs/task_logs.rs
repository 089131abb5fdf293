//! Finds the logs of a service's tasks, including tasks that start while the log is followed.

use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;

use futures::stream::{self, BoxStream, StreamExt};
use skep_manager::ControlApi;
use skep_model::{NODE_ID_LABEL, ObjectKey, SERVICE_ID_LABEL, ServiceId, TASK_ID_LABEL, Task, TaskId};
use skep_store::{Commit, View, Watch};

use super::merge::LogSource;
use super::remote;
use crate::context::api::Api;
use crate::host::containers::ContainerHost;
use crate::host::error::HostErrorKind;
use crate::host::logs::LogOptions;
use crate::host::swarm::SwarmState;

/// Opens the logs of a service's tasks on all nodes.
pub(crate) struct TaskLogs {
    api: Api,
    containers: Arc<dyn ContainerHost>,
    control: ControlApi,
    service: ServiceId,
    options: LogOptions,
    watch: Watch,
    known: BTreeSet<TaskId>,
}

impl TaskLogs {
    /// Starts from the current state of the swarm.
    pub(crate) fn new(
        api: Api,
        containers: Arc<dyn ContainerHost>,
        control: ControlApi,
        service: ServiceId,
        options: LogOptions,
    ) -> Self {
        let watch = control.store().watch(control.view().version());
        Self { api, containers, control, service, options, watch, known: BTreeSet::new() }
    }

    /// Opens the logs of tasks that have a container and were not seen before.
    pub(crate) async fn look(&mut self) -> Vec<LogSource> {
        let view = self.control.view();
        let mut found = Vec::new();
        for task in view.service_tasks(self.service) {
            if !self.known.contains(&task.id)
                && let Some(source) = open(&self.api, &*self.containers, &view, task, self.options).await
            {
                self.known.insert(task.id);
                found.push(source);
            }
        }
        found
    }

    /// Streams the logs of later tasks, with all their lines, until the service is removed.
    pub(crate) fn later(mut self) -> BoxStream<'static, LogSource> {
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
        loop {
            let touched = match self.watch.next().await {
                Ok(commit) => touches(&commit, self.service),
                Err(_) => {
                    self.watch = self.control.store().watch(self.control.view().version());
                    true
                }
            };
            if self.control.view().service(self.service).is_none() {
                return false;
            }
            if touched {
                return true;
            }
        }
    }
}

/// Opens the log of a task's container. Returns `None` if it has no container (yet).
pub(super) async fn open(
    api: &Api,
    container_host: &dyn ContainerHost,
    view: &View,
    task: &Task,
    options: LogOptions,
) -> Option<LogSource> {
    let Some(container) = container_host.task_container(task.id) else {
        let here = matches!(api.swarm.swarm(), SwarmState::Member(own) if Some(own.node) == task.node);
        let lines = if here { None } else { remote::open(api, view, task, options) };
        return lines.map(|lines| LogSource::new(attributes(task), lines));
    };
    let lines = match container_host.container_logs(&container, options).await {
        Ok(lines) => lines,
        // The container was removed in the meantime.
        Err(error) if error.kind == HostErrorKind::NotFound => return None,
        Err(error) => stream::iter([Err(error)]).boxed(),
    };
    Some(LogSource::new(attributes(task), lines))
}

fn touches(commit: &Commit, service: ServiceId) -> bool {
    commit.events.iter().any(|event| match (&event.key, &event.after) {
        (ObjectKey::Task(_), Some(skep_model::Object::Task(task))) => task.service == service,
        _ => false,
    })
}

/// The attributes that `details` adds to each line of a task. Clients use them to find the task's name.
pub(super) fn attributes(task: &Task) -> String {
    let node = task.node.map(|node| node.to_string()).unwrap_or_default();
    format!("{NODE_ID_LABEL}={node},{SERVICE_ID_LABEL}={},{TASK_ID_LABEL}={}", task.service, task.id)
}
