//! The API's calls that list and inspect containers, and read their logs.

use std::sync::Arc;

use skep_api::{ContainerHost, HostError, HostErrorKind, LogOptions, LogStream, Processes};
use skep_engine::PROCESS_TITLES;
use skep_logstore::{ContainerLog, LogStore};
use skep_macros::boxed_async;
use skep_model::{ServiceId, TaskId};
use skep_node_base::state::local::LocalState;
use skep_rest::{ContainerInspect, ContainerStats, ContainerSummary};
use skep_runtime::Env;

use super::{inspect, logs, stats};
use crate::api::engine::{EngineAccess, refused};

/// Shows the containers of this node.
#[derive(Debug)]
pub(crate) struct NodeContainers {
    pub(crate) env: Env,
    pub(crate) engine: EngineAccess,
    pub(crate) state: Arc<LocalState>,
    pub(crate) kept_logs: Arc<LogStore>,
    pub(crate) memory_bytes: u64,
}

#[boxed_async]
impl ContainerHost for NodeContainers {
    fn containers(&self) -> Vec<ContainerSummary> {
        let now = self.env.now();
        let mut all = self.engine.running().map(|engine| engine.containers.store.all()).unwrap_or_default();
        all.sort_by_key(|one| std::cmp::Reverse(one.info.created_ns));
        let removed = self.state.member(|member| member.removed).unwrap_or_default();
        let shown = |one: &Arc<skep_engine::Container>| {
            let mut summary = inspect::summary(one, now);
            if removed && one.info.task.is_some() {
                summary.status.push_str(" (node removed from the swarm)");
            }
            summary
        };
        all.iter().map(shown).collect()
    }

    fn container(&self, reference: &str) -> Result<ContainerInspect, HostError> {
        let containers = self.engine.containers(reference)?;
        let found = containers.store.find(reference).map_err(refused)?;
        let log_path = containers.logs.log_path(&found.info.id);
        Ok(inspect::inspect(&found, &log_path))
    }

    fn task_container(&self, task: TaskId) -> Option<String> {
        let task = task.to_string();
        let mut all = self.engine.running()?.containers.store.all().into_iter();
        all.find(|one| one.info.task.as_ref() == Some(&task)).map(|one| one.info.id.clone())
    }

    fn kept_logs(&self) -> Option<Arc<LogStore>> {
        Some(Arc::clone(&self.kept_logs))
    }

    fn service_logs(&self, service: ServiceId) -> Result<Vec<ContainerLog>, HostError> {
        let not_ready = || HostError::new(HostErrorKind::Unavailable, "the node is not ready");
        self.engine.running().ok_or_else(not_ready)?.containers.logs.of_service(service).map_err(refused)
    }

    async fn container_logs(&self, reference: &str, options: LogOptions) -> Result<LogStream, HostError> {
        let containers = self.engine.containers(reference)?;
        logs::read(&containers, reference, options).await
    }

    async fn container_processes(&self, reference: &str) -> Result<Processes, HostError> {
        let rows = self.engine.containers(reference)?.meter.processes(reference).await.map_err(refused)?;
        Ok(Processes { titles: PROCESS_TITLES.map(str::to_owned).to_vec(), rows })
    }

    async fn container_stats(&self, reference: &str) -> Result<ContainerStats, HostError> {
        let (container, usage) =
            self.engine.containers(reference)?.meter.usage(reference).await.map_err(refused)?;
        Ok(stats::stats(&container, usage, self.memory_bytes, self.env.now()))
    }
}
