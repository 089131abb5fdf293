//! The API's calls for what this node measures.

use std::collections::BTreeMap;

use skep_api::{HostError, HostErrorKind, Monitoring};
use skep_macros::boxed_async;
use skep_manager::{Delays, RaftMetrics};
use skep_model::{CallPiece, NodeCall, ProxyStatus, Traffic};
use skep_rest::UsageHistory;
use skep_runtime::Duplex;
use skep_usage::{History, Reading, Subject, Window};

use crate::housekeeping::usage;
use crate::member::running::Member;
use crate::state::node::Node;

#[boxed_async]
impl Monitoring for Node {
    async fn reading(&self) -> Reading {
        usage::read(self).await
    }

    async fn history(&self, subject: Subject, window: Window) -> Result<UsageHistory, HostError> {
        let history = History::new(self.directories.usage());
        let read = self.env.spawn_blocking("history", move || history.read(&subject, window)).await;
        read.unwrap_or_else(|lost| Err(std::io::Error::other(lost))).map_err(|error| {
            HostError::new(HostErrorKind::Internal, format!("cannot read what this node has used: {error}"))
        })
    }

    fn manager_figures(&self) -> Option<(RaftMetrics, Option<Delays>)> {
        self.member(|member| member.manager.as_ref().map(|manager| (manager.metrics(), manager.delays())))?
    }

    fn route_traffic(&self) -> BTreeMap<String, Traffic> {
        self.setup.proxy.counted.get()
    }

    async fn proxy_status(&self) -> Option<ProxyStatus> {
        skep_manager::routes::status(&self.member(Member::contacts)?).await.ok()
    }

    async fn next_relayed_call(&self) -> Option<(NodeCall, Duplex<CallPiece>)> {
        self.relayed_calls.lock().await.recv().await
    }
}
