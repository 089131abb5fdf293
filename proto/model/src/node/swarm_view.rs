//! What managers tell a node about itself and its swarm.

use crate::{CertIssuer, NodeCertificate, NodeRole, VolumeDuties};

/// The part of the swarm's state that concerns the node itself. Managers send it in the node's session.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct SwarmView {
    /// The role that the node should have. If it has another one, it renews its certificate to change it.
    pub role: NodeRole,
    /// The current Raft id of the node's manager, if it has one. A manager with another id was removed from
    /// Raft.
    pub raft_id: Option<u64>,
    /// Addresses of the managers, `address:port`.
    pub managers: Vec<String>,
    /// The root certificates that members trust, PEM.
    pub root_pem: String,
    /// The root that should have signed the node's certificate. If another one did, the node renews its
    /// certificate. None if any root will do.
    pub issuer: Option<CertIssuer>,
    /// What managers know about the node's certificate. If that is out of date, the node reports it again.
    pub certificate: Option<NodeCertificate>,
    /// Whether the swarm has routes, so that the node must run a proxy.
    pub has_routes: bool,
    /// Whether managers give it no new tasks, so that a task which ends here may get no successor.
    pub gets_no_tasks: bool,
    /// Whether the node shuts down, and managers are still moving its tasks.
    pub hands_over: bool,
    /// Whether managers have recorded that the node shuts down.
    pub knows_of_shutdown: bool,
    /// None if the leader has said nothing about volumes. The node then leaves its copies alone.
    pub volumes: Option<VolumeDuties>,
}
