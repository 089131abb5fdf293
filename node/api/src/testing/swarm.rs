//! The fake node as the only manager of a swarm, and its API without a socket.

use std::collections::BTreeSet;
use std::sync::Arc;

use axum::Router;
use skep_manager::ControlApi;
use skep_model::{
    CertIssuer, Change, Cluster, ClusterId, ClusterSpec, JoinTokens, ManagerStatus, Meta, Node,
    NodeDescription, NodeId, NodeRole, NodeSpec, NodeState, NodeStatus, RootCa, Transaction, UnlockKey,
};
use skep_runtime::{Env, Shutdown};
use skep_store::{StoreWriter, WriteError};

use super::FakeHost;
use crate::context::api::Api;
use crate::events::history::EventHistory;
use crate::host::traits::{Host, Member, SwarmState};
use crate::server::router::router;

/// The fake node's id in its swarm.
pub const NODE: NodeId = NodeId::new(7);

/// The calls of the API, answered by this host.
pub fn calls(host: Arc<dyn Host>, env: Env) -> Router {
    router(&Api::new(host, env, Shutdown::new(), EventHistory::new()))
}

impl FakeHost {
    /// Makes the node the only manager of a new swarm, whose state is in this store.
    ///
    /// # Errors
    /// If the store is not empty.
    pub async fn found_swarm(&self, control: ControlApi, writer: &StoreWriter) -> Result<(), WriteError> {
        self.node().swarm = SwarmState::Member(Box::new(Member {
            node: NODE,
            managers: Vec::new(),
            address: "10.1.1.1".into(),
            data_path: "10.1.1.2".into(),
            control: Some(control),
            leader: Some(NODE),
            voters: BTreeSet::from([1]),
        }));
        let changes = vec![Change::Create(node(NODE, "one").into()), Change::Create(cluster().into())];
        writer.write(Transaction { changes }).await.map(drop)
    }
}

/// A manager.
pub(crate) fn node(id: NodeId, hostname: &str) -> Node {
    Node {
        id,
        meta: Meta::default(),
        spec: NodeSpec::default(),
        role: NodeRole::Manager,
        description: NodeDescription { hostname: hostname.into(), ..NodeDescription::default() },
        status: NodeStatus { state: NodeState::Ready, ..NodeStatus::default() },
        key_digest: String::new(),
        certificate: None,
        number: 0,
        manager: Some(ManagerStatus {
            raft_id: if id == NODE { 1 } else { 2 },
            address: "10.1.1.1:2377".into(),
        }),
    }
}

fn cluster() -> Cluster {
    Cluster {
        id: ClusterId::new(9),
        meta: Meta::default(),
        spec: ClusterSpec::default(),
        root_ca: RootCa {
            certificate_pem: "certificate".into(),
            key_pem: "key".into(),
            issuer: CertIssuer { subject: vec![1, 2, 3], public_key: vec![4, 5, 6] },
        },
        root_rotation: None,
        cross_certificates: Vec::new(),
        join_tokens: JoinTokens { worker: "SWMTKN-w".into(), manager: "SWMTKN-m".into() },
        epoch: 0,
        unlock_key: UnlockKey::default(),
        http_keys: None,
        quotas: Vec::new(),
        format: 0,
    }
}
