//! The interface to this node's place in a swarm.

use std::collections::BTreeSet;
use std::fmt::Debug;

use skep_macros::boxed_async;
use skep_manager::{ControlApi, LostQuorum};
use skep_model::{CallPiece, NodeCall, NodeId, ProxyStatus};
use skep_rest::{SwarmInit, SwarmJoin};
use skep_runtime::Duplex;

use super::error::HostError;
use super::streams::Upload;

/// Whether this node is in a swarm, and as what.
#[derive(Clone, Debug)]
pub enum SwarmState {
    /// The node is not in a swarm.
    Inactive,
    /// The node is a member that is not ready yet.
    Starting(NodeId),
    /// The node is a manager that waits for its unlock key.
    Locked,
    /// The node is a member that cannot work, with the reason.
    Error(NodeId, String),
    /// The node is a working member.
    Member(Box<Member>),
}

/// This node as a member of a swarm.
#[derive(Clone, Debug)]
pub struct Member {
    /// The node's id.
    pub node: NodeId,
    /// The address at which other members reach it, without a port.
    pub address: String,
    /// The address for traffic between containers on different nodes.
    pub data_path: String,
    /// Addresses of the managers, as `address:port`.
    pub managers: Vec<String>,
    /// Validates and carries out changes to the swarm; only on managers.
    pub control: Option<ControlApi>,
    /// The manager that leads, if known.
    pub leader: Option<NodeId>,
    /// Raft ids of the managers that can vote, as far as this manager knows.
    pub voters: BTreeSet<u64>,
}

/// This node's place in a swarm, and its way to the leader and to other nodes.
#[boxed_async]
pub trait SwarmHost: Debug + Send + Sync {
    /// Whether this node is in a swarm, and as what.
    fn swarm(&self) -> SwarmState;

    /// Waits until this manager's state includes everything that was acknowledged before the call.
    ///
    /// # Errors
    /// If there is no leader or no majority.
    async fn read_barrier(&self) -> Result<(), HostError>;

    /// The same, but if the quorum is lost, it returns that soon. This manager's state may be stale then.
    ///
    /// # Errors
    /// If there is no leader for another reason.
    async fn read_barrier_or_stale(&self) -> Result<Option<LostQuorum>, HostError>;

    /// Makes a call to another node of the swarm and returns the connection once the node has answered.
    /// Dropping the connection ends the call.
    ///
    /// # Errors
    /// If the node cannot be reached or refuses. The kind is `NotFound` if it has no such container.
    async fn node_call(&self, node: NodeId, call: NodeCall) -> Result<Duplex<CallPiece>, HostError>;

    /// Waits until a manager asks for a report, or reaches into a task. Returns the call and the line to the manager, or
    /// none if no more calls will come.
    async fn next_relayed_call(&self) -> Option<(NodeCall, Duplex<CallPiece>)>;

    /// What the leader knows of all proxies; none if it does not answer.
    async fn proxy_status(&self) -> Option<ProxyStatus>;
}

/// Starts, joins and leaves swarms.
#[boxed_async]
pub trait MembershipHost: Debug + Send + Sync {
    /// Starts a swarm with this node as its first manager. Returns the node's id.
    ///
    /// # Errors
    /// If the node is already in a swarm, or an address or port cannot be used.
    async fn swarm_init(&self, request: SwarmInit) -> Result<String, HostError>;

    /// Joins a swarm.
    ///
    /// # Errors
    /// If the node is already in a swarm, no manager accepts it, or an address or port cannot be used.
    async fn swarm_join(&self, request: SwarmJoin) -> Result<(), HostError>;

    /// Restores a swarm from a backup, with this node as its only manager. Returns the node's id.
    ///
    /// # Errors
    /// If the node is already in a swarm, or the backup is invalid.
    async fn swarm_restore(&self, backup: Upload, advertise: &str) -> Result<String, HostError>;

    /// Unlocks a locked manager with its swarm's unlock key.
    ///
    /// # Errors
    /// If the node is not locked, or the key is malformed or wrong. Nothing has changed then.
    async fn swarm_unlock(&self, key: String) -> Result<(), HostError>;

    /// Leaves the swarm and removes all containers of its tasks. Without `force`, only if nothing is lost.
    ///
    /// # Errors
    /// If the node is not in a swarm, or something would be lost.
    async fn swarm_leave(&self, force: bool) -> Result<(), HostError>;
}
