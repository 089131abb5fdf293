//! The interface to what a node measures.

use std::collections::BTreeMap;
use std::fmt::Debug;

use skep_macros::boxed_async;
use skep_manager::{Delays, RaftMetrics};
use skep_model::Traffic;
use skep_rest::UsageHistory;
use skep_usage::{Reading, Subject, Window};

use super::error::HostError;

/// Tells what this node and its containers use, and how its manager is doing.
#[boxed_async]
pub trait MonitoringHost: Debug + Send + Sync {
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
}
