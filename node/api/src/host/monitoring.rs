//! The interface to what a node measures.

use std::collections::BTreeMap;

use skep_macros::boxed_async;
use skep_manager::{Delays, RaftMetrics};
use skep_model::{CallPiece, NodeCall, ProxyStatus, Traffic};
use skep_rest::UsageHistory;
use skep_runtime::Duplex;
use skep_usage::{Reading, Subject, Window};

use crate::host::error::HostError;

/// Tells what this node and its containers use, and how its manager is doing.
#[boxed_async]
pub trait Monitoring {
    /// Reads all counters now.
    async fn reading(&self) -> Reading;

    /// What was used in the past.
    ///
    /// # Errors
    /// If the stored history cannot be read.
    async fn history(&self, subject: Subject, window: Window) -> Result<UsageHistory, HostError>;

    /// The state of Raft, and on the leader the planners' delays. None if this node is no manager.
    fn manager_figures(&self) -> Option<(RaftMetrics, Option<Delays>)>;

    /// The requests that this node's proxy has counted for each route.
    fn route_traffic(&self) -> BTreeMap<String, Traffic>;

    /// What the leader knows of all proxies; none if it does not answer.
    async fn proxy_status(&self) -> Option<ProxyStatus>;

    /// Waits until a manager asks for a report, or reaches into a task. Returns the call and the line to the manager, or
    /// none if no more calls will come.
    async fn next_relayed_call(&self) -> Option<(NodeCall, Duplex<CallPiece>)>;
}
