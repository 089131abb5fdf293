//! The fake node as the only manager of a swarm, and its API without a socket.

use std::collections::BTreeSet;

use skep_macros::boxed_async;
use skep_manager::{ControlApi, LostQuorum};
use skep_model::{
    CallPiece, CertIssuer, Change, Cluster, ClusterId, ClusterSpec, JoinTokens, ManagerStatus, Meta, Node,
    NodeCall, NodeDescription, NodeId, NodeRole, NodeSpec, NodeState, NodeStatus, ProxyStatus, RootCa,
    Transaction, UnlockKey,
};
use skep_rest::{SwarmInit, SwarmJoin};
use skep_runtime::Duplex;
use skep_store::{StoreWriter, WriteError};

use super::node::{FakeHost, missing, read};
use crate::host::error::{HostError, HostErrorKind};
use crate::host::streams::Upload;
use crate::host::swarm::{Member, MembershipHost, SwarmHost, SwarmState};

/// The fake node's id in its swarm.
pub const NODE: NodeId = NodeId::new(7);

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
pub fn node(id: NodeId, hostname: &str) -> Node {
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
        format: 10,
    }
}

#[boxed_async]
impl SwarmHost for FakeHost {
    fn swarm(&self) -> SwarmState {
        self.node().swarm.clone()
    }

    async fn read_barrier(&self) -> Result<(), HostError> {
        self.node().barrier.clone().map_or(Ok(()), Err)
    }

    async fn read_barrier_or_stale(&self) -> Result<Option<LostQuorum>, HostError> {
        let loss = self.node().lost_quorum.clone();
        if loss.is_some() { Ok(loss) } else { self.read_barrier().await.map(|()| None) }
    }

    async fn node_call(&self, node: NodeId, _call: NodeCall) -> Result<Duplex<CallPiece>, HostError> {
        let says = self.node().others.get(&node).cloned();
        let says = says.ok_or_else(|| HostError::new(HostErrorKind::Unavailable, "it does not answer"))?;
        if let Some(CallPiece::Failed { missing: true, reason, .. }) = says.first() {
            return Err(missing(reason.clone()));
        }
        let (own, there) = Duplex::new(says.len() + 1);
        for piece in says {
            let sent = there.outgoing.try_send(piece);
            sent.map_err(|error| HostError::new(HostErrorKind::Internal, error))?;
        }
        Ok(own)
    }

    async fn next_relayed_call(&self) -> Option<(NodeCall, Duplex<CallPiece>)> {
        None
    }

    async fn proxy_status(&self) -> Option<ProxyStatus> {
        Some(ProxyStatus::default())
    }
}

#[boxed_async]
impl MembershipHost for FakeHost {
    async fn swarm_init(&self, request: SwarmInit) -> Result<String, HostError> {
        match self.swarm() {
            SwarmState::Inactive => Ok(format!("node of {}", request.advertise_addr)),
            _ => Err(HostError::new(HostErrorKind::AlreadyInSwarm, "This node is already part of a swarm.")),
        }
    }

    async fn swarm_join(&self, _request: SwarmJoin) -> Result<(), HostError> {
        Ok(())
    }

    async fn swarm_restore(&self, backup: Upload, _advertise: &str) -> Result<String, HostError> {
        Ok(format!("restored of {} bytes", read(backup).await?.len()))
    }

    async fn swarm_unlock(&self, key: String) -> Result<(), HostError> {
        let refused = |kind, text: &str| Err(HostError::new(kind, text));
        match self.swarm() {
            SwarmState::Locked if key == "SWMKEY-1-right" => {
                self.node().swarm = SwarmState::Inactive;
                Ok(())
            }
            SwarmState::Locked if key.starts_with("SWMKEY-1-") => {
                refused(HostErrorKind::Unauthorized, "swarm could not be unlocked: invalid key provided")
            }
            SwarmState::Locked => refused(HostErrorKind::Invalid, "invalid key string"),
            _ => refused(HostErrorKind::Conflict, "swarm is not locked"),
        }
    }

    async fn swarm_leave(&self, force: bool) -> Result<(), HostError> {
        if !force {
            return Err(HostError::new(HostErrorKind::NotInSwarm, "the last manager: leave with force"));
        }
        self.node().swarm = SwarmState::Inactive;
        Ok(())
    }
}
