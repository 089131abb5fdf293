//! Refuses the nodes that are older than the last release.
//!
//! A node states its version when it joins and when it opens a session, and the store keeps that for its other calls. Raft
//! has to work before any session does, so a manager whose stored version is too old is asked whether it still has it.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use skep_macros::boxed_async;
use skep_model::version::{TooOld, is_supported};
use skep_model::{NodeDescription, NodeId};
use skep_raft::{RaftMessage, Transport, TransportError};
use skep_store::Store;
use tonic::Status;

use crate::consensus::leader_calls::LeaderCalls;

/// Time limit for a manager to say which data format it reads.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(1);

/// Why this version does not work with a node, if it does not.
pub(crate) fn too_old(node: &NodeDescription) -> Option<TooOld> {
    let is_too_old = !node.engine_version.is_empty() && !is_supported(&node.engine_version);
    is_too_old.then(|| TooOld::Daemon(format!("node {}", node.hostname)))
}

/// Fails if the node is too old. With this status, a node of any version logs the message, keeps its tasks and tries again.
pub(crate) fn admit(node: &NodeDescription) -> Result<(), Status> {
    too_old(node).map_or(Ok(()), |refusal| Err(Status::failed_precondition(refusal.to_string())))
}

/// Decides with which managers this one exchanges the messages of Raft.
#[derive(Clone)]
pub(crate) struct ManagerVersions {
    store: Arc<Store>,
    calls: Arc<dyn LeaderCalls>,
    /// The addresses of the managers that are known to be new enough.
    admitted: Arc<Mutex<BTreeSet<String>>>,
}

impl std::fmt::Debug for ManagerVersions {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_struct("ManagerVersions").field("admitted", &self.admitted).finish_non_exhaustive()
    }
}

impl ManagerVersions {
    pub(crate) fn new(store: Arc<Store>, calls: Arc<dyn LeaderCalls>) -> Self {
        Self { store, calls, admitted: Arc::default() }
    }

    /// Checks the manager that has called. One that the store does not know yet passes.
    pub(crate) async fn admit_caller(&self, caller: NodeId) -> Result<(), Status> {
        let node = self.store.view().node(caller).cloned();
        let Some(manager) = node.as_ref().and_then(|node| node.manager.as_ref()) else { return Ok(()) };
        self.check(&manager.address).await.map_err(|refusal| Status::failed_precondition(refusal.to_string()))
    }

    async fn check(&self, address: &str) -> Result<(), TooOld> {
        if self.admitted.lock().contains(address) {
            return Ok(());
        }
        let view = self.store.view();
        let is_there =
            |node: &&Arc<skep_model::Node>| node.manager.as_ref().is_some_and(|own| own.address == address);
        let Some(stored) = view.managers().find(is_there).map(|node| too_old(&node.description)) else {
            return Ok(());
        };
        drop(view);
        if let Some(refusal) = stored
            && !self.calls.is_there(address, ANSWER_TIMEOUT).await
        {
            return Err(refusal);
        }
        self.admitted.lock().insert(address.to_owned());
        Ok(())
    }
}

/// Sends the messages of Raft only to managers that are new enough. The others could elect this one, but not read its log.
pub(crate) struct CheckedTransport {
    pub(crate) versions: ManagerVersions,
    pub(crate) transport: Arc<dyn Transport>,
}

#[boxed_async]
impl Transport for CheckedTransport {
    async fn call(
        &self,
        target: u64,
        address: &str,
        message: RaftMessage,
    ) -> Result<Vec<u8>, TransportError> {
        self.versions
            .check(address)
            .await
            .map_err(|refusal| TransportError::Unreachable(refusal.to_string()))?;
        self.transport.call(target, address, message).await
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicU32, Ordering};

    use skep_model::version::VERSION;
    use skep_model::{ClusterSpec, NodeSpec, Timestamp};
    use skep_raft::{ProposeError, Proposed, ReadError};
    use skep_runtime::Env;
    use skep_wire::OLDEST_LIVE_FORMAT;

    use super::*;
    use crate::ca::{FirstNode, new_swarm};

    /// Another manager, with the format that it reads.
    struct Other(AtomicU32);

    #[boxed_async]
    impl LeaderCalls for Other {
        async fn propose(&self, _: &str, _: &[u8], _: Duration) -> Result<Proposed, ProposeError> {
            Err(ProposeError::Unknown)
        }

        async fn read_index(&self, _: &str, _: Duration) -> Result<u64, ReadError> {
            Err(ReadError::Stopped)
        }

        async fn format(&self, _: &str, _: Duration) -> Option<u32> {
            Some(self.0.load(Ordering::Relaxed))
        }
    }

    fn description(version: &str) -> NodeDescription {
        NodeDescription { hostname: "b".into(), engine_version: version.into(), ..NodeDescription::default() }
    }

    #[test]
    fn the_refusal_of_a_node_names_the_way_forward() {
        assert!(admit(&description(VERSION)).is_ok() && admit(&description("0.6.0")).is_ok());
        let refusal = admit(&description("0.5.0")).unwrap_err();
        assert!(
            refusal.message().starts_with("node b runs")
                && refusal.message().contains("restart those daemons")
        );
    }

    #[tokio::test]
    async fn a_manager_is_admitted_once_it_is_upgraded_although_the_store_has_its_old_version() {
        let first = FirstNode {
            description: description("0.5.0"),
            spec: NodeSpec::default(),
            address: "10.0.0.2:2377".into(),
        };
        let swarm = new_swarm(&Env::real(), first, ClusterSpec::default()).unwrap();
        let store = Arc::new(Store::default());
        store.apply(1, Timestamp::from_nanos(1), swarm.transaction).unwrap();
        let id = store.view().nodes().next().unwrap().id;
        let other = Arc::new(Other(AtomicU32::new(OLDEST_LIVE_FORMAT - 1)));
        let versions = ManagerVersions::new(store, Arc::clone(&other) as _);
        assert!(versions.admit_caller(id).await.is_err());
        other.0.store(OLDEST_LIVE_FORMAT, Ordering::Relaxed);
        assert!(versions.admit_caller(id).await.is_ok());
    }
}
