//! The node's state in the swarm, for the API.

use std::net::IpAddr;
use std::sync::Arc;

use skep_api::{HostError, HostErrorKind, SwarmHost, SwarmState};
use skep_macros::boxed_async;
use skep_manager::{LostQuorum, Manager, ProposeError, Quorum};
use skep_model::{CallPiece, NodeCall, NodeId, ProxyStatus};
use skep_node_base::member::running::Member;
use skep_node_base::membership::removed::REMOVED;
use skep_node_base::state::local::{LocalNodeState, LocalState};
use skep_node_base::state::node::RelayedCalls;
use skep_runtime::{Duplex, Env};

use super::relay;

/// This node's place in a swarm.
#[derive(Debug)]
pub(crate) struct NodeSwarm {
    pub(crate) env: Env,
    pub(crate) state: Arc<LocalState>,
    pub(crate) relayed_calls: RelayedCalls,
}

#[boxed_async]
impl SwarmHost for NodeSwarm {
    fn swarm(&self) -> SwarmState {
        match self.state.get() {
            LocalNodeState::Inactive => SwarmState::Inactive,
            LocalNodeState::Starting(id) => SwarmState::Starting(id),
            LocalNodeState::Locked(_) => SwarmState::Locked,
            LocalNodeState::Error(id, reason) => SwarmState::Error(id, reason),
            LocalNodeState::Active(_) => self.state.member(of_member).unwrap_or(SwarmState::Inactive),
        }
    }

    async fn read_barrier(&self) -> Result<(), HostError> {
        self.quorum()?.catch_up().await.map_err(no_leader)
    }

    async fn read_barrier_or_stale(&self) -> Result<Option<LostQuorum>, HostError> {
        self.quorum()?.catch_up_or_stale().await.map_err(no_leader)
    }

    async fn node_call(&self, node: NodeId, what: NodeCall) -> Result<Duplex<CallPiece>, HostError> {
        relay::ask(&self.env, &self.state, node, what).await
    }

    async fn next_relayed_call(&self) -> Option<(NodeCall, Duplex<CallPiece>)> {
        self.relayed_calls.lock().await.recv().await
    }

    async fn proxy_status(&self) -> Option<ProxyStatus> {
        skep_manager::routes::status(&self.state.member(Member::contacts)?).await.ok()
    }
}

impl NodeSwarm {
    fn quorum(&self) -> Result<Quorum, HostError> {
        let quorum = self.state.member(|member| member.manager.as_ref().map(Manager::quorum)).flatten();
        quorum
            .ok_or_else(|| HostError::new(HostErrorKind::NotInSwarm, "This node is not a manager of a swarm"))
    }
}

fn no_leader(error: ProposeError) -> HostError {
    match error {
        // Its own text speaks of a write.
        ProposeError::Stopped { reason } => HostError::new(HostErrorKind::Unavailable, reason),
        other => HostError::new(HostErrorKind::Unavailable, other),
    }
}

fn of_member(inside: &Member) -> SwarmState {
    if inside.removed {
        SwarmState::Error(inside.node, REMOVED.to_owned())
    } else if inside.membership.is_clone {
        let reason = format!(
            "this host is a copy of the manager at {}. Run \"skep swarm leave --force\" here, and join again. If that manager \
             is lost for good, run \"skep swarm init --force-new-cluster --advertise-addr ADDRESS\"",
            inside.membership.advertise
        );
        SwarmState::Error(inside.node, reason)
    } else {
        SwarmState::Member(Box::new(member(inside)))
    }
}

fn member(member: &Member) -> skep_api::Member {
    let manager = member.manager.as_ref();
    skep_api::Member {
        node: member.node,
        address: member.membership.advertise.ip().to_string(),
        data_path: member.data_path.map_or_else(|| member.membership.advertise.ip(), IpAddr::V4).to_string(),
        managers: member.managers.get(),
        leader: manager.and_then(leader),
        voters: manager.map(|manager| manager.quorum().voters()).unwrap_or_default(),
        control: manager.map(Manager::control),
    }
}

fn leader(manager: &Manager) -> Option<NodeId> {
    let leader = manager.quorum().leadership().leader?.id;
    manager.control().view().member(leader).map(|node| node.id)
}
