//! The log of a service, or of one of its tasks: which nodes are asked, and what is put before their lines.
//!
//! Logs are found by the service's id. A later service or stack with the same name has other ids, and so other logs.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use futures::stream::{self, BoxStream, StreamExt};
use skep_api_base::context::api::Api;
use skep_api_base::host::containers::ContainerHost;
use skep_api_base::host::logs::LogOptions;
use skep_api_base::http::refusal::Refusal;
use skep_logstore::LogQuery;
use skep_model::{
    Kind, NODE_ID_LABEL, Node, NodeId, SERVICE_ID_LABEL, ServiceId, TASK_ID_LABEL, Task, TaskId, TaskState,
    Timestamp,
};
use skep_rest::{LOG_SERVICE_DETAIL, LOG_SLOT_DETAIL};
use skep_store::View;

use super::merge::{LogMerge, LogSource};
use super::node_log::NodeLog;
use super::request::LogRequest;

#[derive(Clone)]
pub(super) struct ServiceLog {
    pub(super) api: Api,
    pub(super) containers: Arc<dyn ContainerHost>,
    pub(super) query: LogQuery,
    /// Whether a task's last line gets a line end if it has none.
    pub(super) ends_lines: bool,
    name: Arc<str>,
    /// Whether the client knows Skep's own details, and copes with tasks that it cannot inspect. Docker's does not.
    is_extended: bool,
    began: Timestamp,
}

impl ServiceLog {
    pub(super) fn new(
        api: &Api,
        containers: Arc<dyn ContainerHost>,
        service: ServiceId,
        name: &str,
        request: &LogRequest,
    ) -> Self {
        let LogOptions { since_ns, until_ns, tail, follow } = request.options;
        let until_ns = if until_ns == 0 { u64::MAX } else { until_ns };
        let (pattern, with_removed) = (request.pattern.as_deref().cloned(), request.kept);
        Self {
            api: api.clone(),
            containers,
            query: LogQuery { service, task: None, with_removed, since_ns, until_ns, tail, pattern, follow },
            ends_lines: request.timestamps || request.details,
            name: name.into(),
            is_extended: request.kept,
            began: api.env.now(),
        }
    }

    /// The lines of one task.
    pub(super) fn of_task(mut self, task: TaskId, node: &Node) -> LogMerge {
        (self.query.task, self.query.with_removed, self.ends_lines) = (Some(task), true, false);
        LogMerge::ending(vec![NodeLog::source(self, node)])
    }

    /// The lines of all nodes. If the log is followed, also of those that the service comes to later.
    pub(super) fn of_all_nodes(self) -> Result<LogMerge, Refusal> {
        let control = self.api.managing()?.control;
        let (view, mut asked) = (control.view(), BTreeSet::new());
        let sources = self.new_sources(&view, &mut asked);
        if !self.is_following() {
            return Ok(LogMerge::ending(sources));
        }
        let start = (self.later(), Arc::clone(control.store()), view.version(), asked);
        let later = stream::unfold(start, async |(log, store, mut seen, mut asked)| {
            let view = log.next_change(&store, &mut seen).await?;
            Some((stream::iter(log.new_sources(&view, &mut asked)), (log, store, seen, asked)))
        });
        Ok(self.live(sources, later.flatten().boxed()))
    }

    /// Merges followed logs. Later ones are awaited only while new lines are wanted.
    fn live(&self, sources: Vec<LogSource>, later: BoxStream<'static, LogSource>) -> LogMerge {
        let (env, left) = (self.api.env.clone(), self.time_left());
        LogMerge::live(sources, later.take_until(async move { env.sleep(left).await }).boxed())
    }

    /// Whether new lines are still wanted.
    pub(super) fn is_following(&self) -> bool {
        self.query.follow && !self.time_left().is_zero()
    }

    fn time_left(&self) -> Duration {
        Duration::from_nanos(self.query.until_ns.saturating_sub(self.api.env.now().as_nanos()))
    }

    /// The same log for a node that is reached only later. A tail would leave out lines that were written meanwhile.
    pub(super) fn later(&self) -> Self {
        let mut later = self.clone();
        if later.query.tail.take().is_some() {
            later.query.since_ns = later.query.since_ns.max(self.began.as_nanos());
        }
        later
    }

    /// Whether the service is still there.
    pub(super) fn exists(&self) -> bool {
        self.view().is_some_and(|view| view.owner(self.query.service).is_some())
    }

    /// False for a node that was down before the service was created.
    pub(super) fn may_have_run_on(&self, node: &Node) -> bool {
        self.view().is_none_or(|view| {
            let is_older =
                |service: &Arc<skep_model::Service>| service.meta.created_at <= node.meta.updated_at;
            view.service(self.query.service).is_none_or(is_older) || self.task_on(&view, node.id).is_some()
        })
    }

    /// What `details` puts before the lines of a task. None if the client cannot show them.
    pub(super) fn attributes(&self, node: NodeId, task: TaskId, slot: u32) -> Option<Arc<str>> {
        let service = self.query.service;
        let usual = format!("{NODE_ID_LABEL}={node},{SERVICE_ID_LABEL}={service},{TASK_ID_LABEL}={task}");
        if self.is_extended {
            return Some(
                format!("{usual},{LOG_SERVICE_DETAIL}={},{LOG_SLOT_DETAIL}={slot}", self.name).into(),
            );
        }
        (self.query.task.is_some() || self.view()?.task(task).is_some()).then(|| usual.into())
    }

    /// The same for a line about a node. Clients expect a task there too.
    pub(super) fn node_attributes(&self, node: NodeId) -> Option<Arc<str>> {
        let task = self.task_on(&self.view()?, node).map(|task| (task.id, task.slot));
        let (task, slot) = task.unwrap_or((self.query.task.unwrap_or(TaskId::new(0)), 0));
        self.attributes(node, task, slot)
    }

    fn task_on<'a>(&self, view: &'a View, node: NodeId) -> Option<&'a Arc<Task>> {
        let is_asked = |task: &Task| self.query.task.is_none_or(|asked| asked == task.id);
        view.service_tasks(self.query.service).find(|task| task.node == Some(node) && is_asked(task))
    }

    fn new_sources(&self, view: &View, asked: &mut BTreeSet<NodeId>) -> Vec<LogSource> {
        let started =
            view.service_tasks(self.query.service).filter(|task| task.status.state >= TaskState::Starting);
        let busy: BTreeSet<NodeId> = started.filter_map(|task| task.node).collect();
        // A node that is joining has no logs yet, and does not answer yet.
        let may_keep = |node: &Node| self.query.with_removed && !node.description.hostname.is_empty();
        let nodes =
            view.nodes().filter(|node| (busy.contains(&node.id) || may_keep(node)) && asked.insert(node.id));
        nodes.map(|node| NodeLog::source(self.clone(), node)).collect()
    }

    /// Waits until tasks or nodes have changed. None once the service is gone.
    async fn next_change(&self, store: &skep_store::Store, seen: &mut u64) -> Option<View> {
        loop {
            let view = store.view();
            view.service(self.query.service)?;
            let before = std::mem::replace(seen, view.version());
            if [Kind::Task, Kind::Node].into_iter().any(|kind| view.changed_at(kind) > before) {
                return Some(view);
            }
            drop(view);
            // Also a watcher that is behind has something new to look at.
            let _ = store.watch(*seen).next().await;
        }
    }

    fn view(&self) -> Option<View> {
        Some(self.api.managing().ok()?.control.view())
    }
}
