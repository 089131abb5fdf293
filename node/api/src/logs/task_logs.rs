//! Finds the logs of a service's tasks, including tasks that start while the log is followed.

use std::collections::{BTreeSet, VecDeque};

use futures::stream::{self, BoxStream, StreamExt};
use skep_manager::ControlApi;
use skep_model::{ObjectKey, ServiceId, Task, TaskId};
use skep_store::{Commit, View, Watch};

use super::calls::attributes;
use super::merge::Source;
use super::remote;
use crate::context::api::Api;
use crate::host::error::HostErrorKind;
use crate::host::log_line::LogOptions;
use crate::host::traits::SwarmState;

/// Opens the logs of a service's tasks on all nodes.
pub(crate) struct TaskLogs {
    api: Api,
    control: ControlApi,
    service: ServiceId,
    options: LogOptions,
    watch: Watch,
    known: BTreeSet<TaskId>,
}

impl TaskLogs {
    /// Starts from the current state of the swarm.
    pub(crate) fn new(api: Api, control: ControlApi, service: ServiceId, options: LogOptions) -> Self {
        let watch = control.store().watch(control.view().version());
        Self { api, control, service, options, watch, known: BTreeSet::new() }
    }

    /// Opens the logs of tasks that have a container and were not seen before.
    pub(crate) async fn look(&mut self) -> Vec<Source> {
        let view = self.control.view();
        let mut found = Vec::new();
        for task in view.service_tasks(self.service) {
            if !self.known.contains(&task.id)
                && let Some(source) = open(&self.api, &view, task, self.options).await
            {
                self.known.insert(task.id);
                found.push(source);
            }
        }
        found
    }

    /// Streams the logs of later tasks, with all their lines, until the service is removed.
    pub(crate) fn later(mut self) -> BoxStream<'static, Source> {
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
pub(super) async fn open(api: &Api, view: &View, task: &Task, options: LogOptions) -> Option<Source> {
    let Some(container) = api.host.task_container(task.id) else {
        let here = matches!(api.host.swarm(), SwarmState::Member(own) if Some(own.node) == task.node);
        let lines = if here { None } else { remote::open(api, view, task, options) };
        return lines.map(|lines| Source::new(attributes(task), lines));
    };
    let lines = match api.host.container_logs(&container, options).await {
        Ok(lines) => lines,
        // The container was removed in the meantime.
        Err(error) if error.kind == HostErrorKind::NotFound => return None,
        Err(error) => stream::iter([Err(error)]).boxed(),
    };
    Some(Source::new(attributes(task), lines))
}

fn touches(commit: &Commit, service: ServiceId) -> bool {
    commit.events.iter().any(|event| match (&event.key, &event.after) {
        (ObjectKey::Task(_), Some(skep_model::Object::Task(task))) => task.service == service,
        _ => false,
    })
}
