//! The record that a member of a swarm keeps about itself.

use std::fmt;
use std::net::SocketAddr;

use serde::{Deserialize, Serialize};
use skep_identity::{IdentityError, NodeIdentity};
use skep_manager::Certified;
use skep_model::{CertIssuer, ClusterId, NodeId};

use super::address;
use crate::keys::Secrets;

/// A swarm member's own record on disk. Its secrets are stored elsewhere (`keys/`), because a database file
/// may keep deleted data.
#[derive(Clone, Serialize, Deserialize)]
pub struct Membership {
    /// The swarm's id, as text.
    cluster: String,
    /// This node's id, as text.
    node: String,
    /// A manager's id in Raft; none for a worker.
    pub(crate) raft_id: Option<u64>,
    /// Whether its manager has run with this id. If so, an empty log means that the log was lost.
    #[serde(default)]
    pub(crate) begun: bool,
    /// Whether its manager has lost acknowledged data. Then it does not run until it has a new id.
    #[serde(default)]
    pub(crate) lost: bool,
    /// Whether it has found another host running as this manager. Then its own does not run until managers accept this host.
    #[serde(default)]
    pub is_clone: bool,
    pub(crate) certificate_pem: String,
    pub(crate) root_pem: String,
    /// When the certificate was signed, nanoseconds since the epoch.
    pub(crate) certified_at_ns: u64,
    /// The managers' addresses, as last received.
    pub(crate) managers: Vec<String>,
    /// The swarm's epoch, raised by each recovery.
    #[serde(default)]
    pub(crate) epoch: u64,
    /// The address on which it listens for other members.
    pub(crate) listen: SocketAddr,
    /// The address at which other members reach it.
    pub advertise: SocketAddr,
    /// The interface on which that address was last seen; empty if on none.
    #[serde(default)]
    pub(crate) advertise_interface: String,
    /// Address or interface of its end of the tunnel to other nodes, as the operator gave it; empty if not
    /// given.
    #[serde(default)]
    pub(crate) data_path: String,
    /// True if the host did not have that address when the operator gave it, so that a router must translate it.
    #[serde(default)]
    pub(crate) data_path_translated: bool,
    /// True once the node was told to leave. What is left of the swarm must then be removed.
    pub(crate) leaving: bool,
}

impl fmt::Debug for Membership {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.debug_struct("Membership").field("node", &self.node).finish_non_exhaustive()
    }
}

impl Membership {
    /// The record of a new member: its ids, its certificate, and its addresses.
    pub(crate) fn new(
        (cluster, node): (ClusterId, NodeId),
        certified: Certified,
        (listen, advertise): (SocketAddr, SocketAddr),
    ) -> Self {
        Self {
            cluster: cluster.to_string(),
            node: node.to_string(),
            raft_id: certified.raft_id,
            begun: false,
            lost: false,
            is_clone: false,
            certificate_pem: certified.certificate_pem,
            root_pem: certified.root_pem,
            certified_at_ns: certified.at.as_nanos(),
            managers: certified.managers,
            epoch: certified.epoch,
            listen,
            advertise,
            advertise_interface: String::new(),
            data_path: String::new(),
            data_path_translated: false,
            leaving: false,
        }
    }

    /// Sets the address or interface of its end of the tunnel.
    pub(crate) fn with_data_path(self, data_path: &str) -> Self {
        let data_path_translated = address::is_foreign(data_path, &address::of_host());
        Self { data_path: data_path.to_owned(), data_path_translated, ..self }
    }

    /// Makes it the swarm's only manager from this epoch on.
    pub(crate) fn recovered(self, epoch: u64, (listen, advertise): (SocketAddr, SocketAddr)) -> Self {
        let (managers, advertise_interface) = (vec![advertise.to_string()], String::new());
        Self { epoch, lost: false, is_clone: false, listen, advertise, advertise_interface, managers, ..self }
    }

    /// Updates it after a renewal of the certificate.
    pub(crate) fn renewed(self, certified: Certified) -> Self {
        let same = self.raft_id == certified.raft_id;
        Self {
            raft_id: certified.raft_id,
            begun: self.begun && same,
            lost: self.lost && same,
            certificate_pem: certified.certificate_pem,
            root_pem: certified.root_pem,
            certified_at_ns: certified.at.as_nanos(),
            managers: certified.managers,
            epoch: certified.epoch,
            ..self
        }
    }

    /// Whether the certificate makes it a new member of Raft: after a promotion, or in place of a manager that has lost its data.
    pub(crate) fn gets_new_vote(&self, certified: &Certified) -> bool {
        certified.raft_id.is_some() && certified.raft_id != self.raft_id
    }

    /// The Raft id of its manager, if it may run one.
    pub(crate) fn manages(&self) -> Option<u64> {
        self.raft_id.filter(|_| !self.lost && !self.is_clone)
    }

    /// The Raft id of its manager, if that one has lost its data.
    pub(crate) fn lost_raft_id(&self) -> Option<u64> {
        self.raft_id.filter(|_| self.lost)
    }

    /// Whether there is another manager through which it can join again.
    pub(crate) fn has_others(&self) -> bool {
        self.managers.iter().any(|address| *address != self.advertise.to_string())
    }

    pub(crate) fn identity(&self, secrets: &Secrets) -> NodeIdentity {
        self.certified(secrets.key_pem.clone())
    }

    /// The root that signed its certificate.
    pub(crate) fn issuer(&self) -> Result<CertIssuer, IdentityError> {
        // The key is not needed for this.
        self.certified(String::new()).issuer()
    }

    /// Its certificate, with this key.
    pub(crate) fn certified(&self, key_pem: String) -> NodeIdentity {
        let (certificate_pem, root_pem) = (self.certificate_pem.clone(), self.root_pem.clone());
        NodeIdentity { certificate_pem, key_pem, root_pem }
    }

    /// Its ids. The error says why the record is not valid.
    pub(crate) fn ids(&self) -> Result<(ClusterId, NodeId), String> {
        let cluster = self.cluster.parse::<ClusterId>().map_err(|error| error.to_string())?;
        let node = self.node.parse::<NodeId>().map_err(|error| error.to_string())?;
        Ok((cluster, node))
    }
}

#[cfg(test)]
mod tests {
    use skep_model::{NodeRole, Timestamp};

    use super::*;

    fn certified(raft_id: Option<u64>) -> Certified {
        Certified {
            role: if raft_id.is_some() { NodeRole::Manager } else { NodeRole::Worker },
            certificate_pem: String::new(),
            root_pem: String::new(),
            raft_id,
            managers: Vec::new(),
            at: Timestamp::from_nanos(1),
            epoch: 0,
        }
    }

    #[test]
    fn every_new_raft_id_is_a_new_vote() {
        let address = SocketAddr::from(([10, 0, 0, 1], 2377));
        let gets_new_vote = |before, after| {
            let ids = (ClusterId::new(1), NodeId::new(2));
            Membership::new(ids, certified(before), (address, address)).gets_new_vote(&certified(after))
        };
        assert!(gets_new_vote(None, Some(7)) && gets_new_vote(Some(6), Some(7)));
        assert!(
            !gets_new_vote(Some(7), Some(7)) && !gets_new_vote(Some(7), None) && !gets_new_vote(None, None)
        );
    }
}
