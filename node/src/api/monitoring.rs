//! The API's calls for what this node measures.

use std::collections::BTreeMap;
use std::sync::Arc;

use skep_api::{HostError, HostErrorKind, MonitoringHost};
use skep_macros::boxed_async;
use skep_manager::{Delays, RaftMetrics};
use skep_model::Traffic;
use skep_node_base::config::directories::Directories;
use skep_node_base::state::engine::NodeEngine;
use skep_node_base::state::local::LocalState;
use skep_rest::UsageHistory;
use skep_runtime::{Env, Latest};
use skep_usage::{History, Reading, Subject, Window};

use crate::housekeeping::usage;

/// What this node measures.
#[derive(Debug)]
pub(crate) struct NodeMonitoring {
    pub(crate) env: Env,
    pub(crate) engine: Arc<NodeEngine>,
    pub(crate) state: Arc<LocalState>,
    pub(crate) directories: Directories,
    pub(crate) traffic: Latest<BTreeMap<String, Traffic>>,
}

#[boxed_async]
impl MonitoringHost for NodeMonitoring {
    async fn reading(&self) -> Reading {
        usage::read(&self.env, &self.engine, &self.directories.data_root).await
    }

    async fn history(&self, subject: Subject, window: Window) -> Result<UsageHistory, HostError> {
        let history = History::new(self.directories.usage());
        let read = self.env.spawn_blocking("history", move || history.read(&subject, window)).await;
        read.unwrap_or_else(|lost| Err(std::io::Error::other(lost))).map_err(|error| {
            HostError::new(HostErrorKind::Internal, format!("cannot read what this node has used: {error}"))
        })
    }

    fn manager_figures(&self) -> Option<(RaftMetrics, Option<Delays>)> {
        self.state
            .member(|member| member.manager.as_ref().map(|manager| (manager.metrics(), manager.delays())))?
    }

    fn route_traffic(&self) -> BTreeMap<String, Traffic> {
        self.traffic.get()
    }
}
