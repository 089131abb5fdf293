//! The swarm's certificate authority: admits new nodes and issues and renews certificates.

use std::sync::Arc;

use skep_identity::{Authority, NodeIdentity, key_digest};
use skep_model::{
    CertIssuer, Change, Cluster, ClusterId, Credential, ManagerStatus, Meta, Node, NodeCertificate, NodeId,
    NodeMessage, NodeRole, NodeSpec, NodeState, NodeStatus, Timestamp, Transaction, deadlines,
};
use skep_runtime::Env;
use skep_store::{StoreWriter, View};
use skep_wire::{Certified, FORMAT};
use subtle::ConstantTimeEq;
use tokio::sync::Mutex;

use super::error::CaError;
use super::joiner::Joiner;
use super::renewal::Renewal;
use crate::access::{joined, limited_join_token, refused_join};

use crate::consensus::quorum::Quorum;
use crate::dispatcher::attachments::removals;

/// Issues certificates. Every manager can do this.
#[derive(Clone, Debug)]
pub struct Ca {
    env: Env,
    writer: StoreWriter,
    quorum: Quorum,
    noting: Arc<Mutex<()>>,
}

impl Ca {
    /// Creates an authority that records its decisions through this writer.
    pub(crate) fn new(env: Env, writer: StoreWriter, quorum: Quorum) -> Self {
        Self { env, writer, quorum, noting: Arc::default() }
    }

    /// Makes sure that this manager is up to date. One that was removed or cut off must not issue
    /// certificates.
    async fn up_to_date(&self) -> Result<(), CaError> {
        self.quorum.read_barrier(deadlines::LEADER_WAIT).await.map_err(|_| CaError::NotReady)
    }

    /// The root certificates, PEM.
    ///
    /// # Errors
    /// If this manager does not know the swarm yet.
    pub fn root_pem(&self) -> Result<String, CaError> {
        self.writer
            .view()
            .cluster()
            .map(|cluster| cluster.root_ca.certificate_pem.clone())
            .ok_or(CaError::NotReady)
    }

    /// The advertised addresses of all managers that are not down; empty without a valid join token. If all
    /// managers count as down, returns all addresses, because this manager's own address may be the wrong
    /// one.
    pub(crate) fn advertised(&self, token: &str) -> Vec<String> {
        let view = self.writer.view();
        if role_of_token(&view, token, self.env.now()).is_none() {
            return Vec::new();
        }
        let is_down = |node: &Node| node.status.state == NodeState::Down;
        let managers: Vec<&Node> = view.managers().map(|node| &**node).collect();
        let all_down = managers.iter().all(|node| is_down(node));
        let asked = managers.into_iter().filter(|node| all_down || !is_down(node));
        asked.filter_map(|node| Some(node.manager.as_ref()?.address.clone())).collect()
    }

    /// Admits a new node, which can read data up to this format. Repeating the call with the same key returns
    /// the same node, so a joining node can retry if it got no answer.
    ///
    /// # Errors
    /// If the token is invalid, the request is not a valid CSR, a new manager cannot be reached at its
    /// advertised address, or the store cannot be written.
    pub async fn join(
        &self,
        joiner: Joiner,
        source: &str,
        format: u32,
    ) -> Result<(ClusterId, NodeId, Certified), CaError> {
        let digest = key_digest(&joiner.request)?;
        self.up_to_date().await?;
        let now = self.env.now();
        if role_of_token(&self.writer.view(), &joiner.token, now) == Some(NodeRole::Manager) {
            joiner.reached(&self.env).await?;
        }
        let random = self.env.random();
        let (id, raft_id) = (NodeId::new(random.id()), random.number());
        let node = self
            .writer
            .change(|view| {
                let cluster = view.cluster().ok_or(CaError::NotReady)?;
                let role = role_of_token(view, &joiner.token, now).ok_or(CaError::Token)?;
                reads(cluster, role, format)?;
                if let Some(known) = view.node_with_key(&digest) {
                    return Ok((Transaction::default(), Node::clone(known)));
                }
                let mut node = new_node(id, role, raft_id, digest.clone(), &joiner);
                node.description.ranges = joiner.description.ranges.as_ref().map(crate::dispatcher::bounded);
                let limited = limited_join_token(view, &joiner.token, now);
                let token =
                    limited.map_or_else(|| format!("({role} join token)"), |token| token.name.clone());
                let mut changes = vec![Change::Create(node.clone().into())];
                changes.extend(limited.map(|token| used(token, now)).transpose()?.flatten());
                changes.push(joined(&node, &token, source, now));
                Ok((Transaction { changes }, node))
            })
            .await
            .map_err(|error: CaError| error)?;
        tracing::info!(node = %node.id, role = %node.role, address = joiner.address, "a node joined");
        let (cluster, certified) = self.certify(&node, &joiner.request)?;
        Ok((cluster, node.id, certified))
    }

    /// Records that a host with this address has shown a join token that is not valid.
    pub(crate) async fn note_refusal(&self, joiner: &Joiner, source: &str) {
        // One at a time, so that each sees the entry of the one before.
        let _turn = self.noting.lock().await;
        let (now, random) = (self.env.now(), self.env.random().number());
        let entry = |view: &View| {
            refused_join(view, &joiner.token, &joiner.description.hostname, source, now, random)
        };
        // Finding out that nothing is due must cost the other managers nothing.
        if entry(&self.writer.view()).is_none() {
            return;
        }
        let noting =
            |view: &View| Ok::<_, CaError>((Transaction { changes: Vec::from_iter(entry(view)) }, ()));
        if let Err(error) = self.writer.change(noting).await {
            tracing::info!(%error, source, "cannot record a refused join");
        }
    }

    /// Renews a member's certificate, for the role that the swarm wants it to have. A manager that lost its
    /// data gets a new Raft id.
    ///
    /// # Errors
    /// If the node is not a member, has another key, or the store cannot be written.
    pub async fn renew(&self, id: NodeId, request: &[u8], renewal: &Renewal) -> Result<Certified, CaError> {
        let digest = key_digest(request)?;
        self.up_to_date().await?;
        let raft_id = self.env.random().number();
        let node = self
            .writer
            .change(|view| -> Result<_, CaError> {
                let known = view.node(id).ok_or(CaError::UnknownNode(id))?;
                check_key(known, &digest)?;
                let node = renewed(known, raft_id, renewal);
                if known.manager.is_none() {
                    reads(view.cluster().ok_or(CaError::NotReady)?, node.role, renewal.format)?;
                }
                let changes =
                    if node == **known { Vec::new() } else { vec![Change::Update(node.clone().into())] };
                Ok((Transaction { changes }, node))
            })
            .await?;
        tracing::info!(node = %id, role = %node.role, "a certificate is renewed");
        Ok(self.certify(&node, request)?.1)
    }

    /// Renews the certificate of this manager's own node, keeping its key.
    ///
    /// # Errors
    /// As for [`Ca::renew`].
    pub async fn renew_own(&self, own: &NodeIdentity, renewal: &Renewal) -> Result<Certified, CaError> {
        let request = NodeIdentity::request_over(&own.key_pem)?;
        let renewal = Renewal { format: FORMAT, ..renewal.clone() };
        self.renew(own.node()?, &request, &renewal).await
    }

    /// Records which certificate a member uses and which root it trusts.
    ///
    /// # Errors
    /// If the node is not a member, or the store cannot be written.
    pub async fn report(&self, id: NodeId, reported: NodeCertificate) -> Result<(), CaError> {
        self.writer
            .change(|view| {
                let cluster = view.cluster().ok_or(CaError::NotReady)?;
                let known = view.node(id).ok_or(CaError::UnknownNode(id))?;
                let certificate = noted(known, &reported, &cluster.issuing_root().issuer);
                let node = Node { certificate: Some(certificate), ..Node::clone(known) };
                let changes = if node == **known { Vec::new() } else { vec![Change::Update(node.into())] };
                Ok((Transaction { changes }, ()))
            })
            .await
    }

    /// Records that a member leaves. It gets no more tasks, and a manager loses its vote.
    ///
    /// # Errors
    /// If the store cannot be written.
    pub async fn leave(&self, id: NodeId) -> Result<(), CaError> {
        let now = self.env.now();
        self.writer
            .change(|view| {
                let Some(known) = view.node(id) else { return Ok((Transaction::default(), ())) };
                let mut node = Node::clone(known).into_worker();
                let message = NodeMessage::Left;
                node.status = NodeStatus { state: NodeState::Down, message, since: now, ..node.status };
                // The node's standalone containers are no longer part of the swarm either.
                let mut changes = removals(view, view.node_attachments(id).map(|own| own.id));
                changes.push(Change::Update(node.into()));
                Ok((Transaction { changes }, ()))
            })
            .await
    }

    fn certify(&self, node: &Node, request: &[u8]) -> Result<(ClusterId, Certified), CaError> {
        let view = self.writer.view();
        let cluster = view.cluster().ok_or(CaError::NotReady)?;
        let who = skep_identity::Subject { cluster: cluster.id, node: node.id, role: node.role };
        let (now, valid) = (self.env.now(), cluster.spec.node_certificate_validity);
        let certified = Certified {
            role: node.role,
            certificate_pem: Authority::of(cluster)?.sign(request, who, now, valid)?,
            root_pem: cluster.root_ca.certificate_pem.clone(),
            raft_id: node.manager.as_ref().map(|manager| manager.raft_id),
            managers: view.manager_addresses(),
            at: now,
            epoch: cluster.epoch,
        };
        Ok((cluster.id, certified))
    }
}

/// The role that a join token grants. The comparison takes constant time, so that it does not reveal how much
/// of a guess was right.
fn role_of_token(view: &View, token: &str, now: Timestamp) -> Option<NodeRole> {
    let tokens = &view.cluster()?.join_tokens;
    let fits = |own: &str| bool::from(own.as_bytes().ct_eq(token.as_bytes()));
    match (fits(&tokens.manager), fits(&tokens.worker)) {
        (true, _) => Some(NodeRole::Manager),
        (false, true) => Some(NodeRole::Worker),
        (false, false) => limited_join_token(view, token, now)?.kind.joins_as(),
    }
}

/// Records a use of a join token, and counts it if the token has a number of them.
fn used(token: &Credential, now: Timestamp) -> Result<Option<Change>, CaError> {
    let uses_left = token.uses_left.map(|left| left.checked_sub(1).ok_or(CaError::Token)).transpose()?;
    // Nodes that join at the same time should not all compete for this object.
    let recent = token.used_at.filter(|at| now.since(*at).as_secs() < 60);
    let used_at = Some(recent.unwrap_or(now));
    let next = Credential { uses_left, used_at, ..token.clone() };
    Ok((next != *token).then(|| Change::Update(next.into())))
}

/// Checks that a manager can read the swarm's data format.
fn reads(cluster: &Cluster, role: NodeRole, own: u32) -> Result<(), CaError> {
    let wanted = cluster.format;
    if role == NodeRole::Manager && own < wanted { Err(CaError::TooOld { own, wanted }) } else { Ok(()) }
}

fn new_node(id: NodeId, role: NodeRole, raft_id: u64, key_digest: String, joiner: &Joiner) -> Node {
    let address = joiner.address.clone();
    Node {
        id,
        meta: Meta::default(),
        spec: NodeSpec { role, availability: joiner.availability, ..NodeSpec::default() },
        role,
        description: joiner.description.clone(),
        status: NodeStatus { state: NodeState::Unknown, ..NodeStatus::default() },
        manager: (role == NodeRole::Manager).then_some(ManagerStatus { raft_id, address }),
        key_digest,
        certificate: None,
        number: 0,
    }
}

/// The certificate to record. If the node was asked to get one from another root, the request stays until it
/// has one.
fn noted(known: &Node, reported: &NodeCertificate, wanted: &CertIssuer) -> NodeCertificate {
    let asked = known.certificate.as_ref().and_then(|known| known.renewal_asked_at);
    let renewal_asked_at = asked.filter(|_| !reported.is_of(wanted));
    NodeCertificate { renewal_asked_at, ..reported.clone() }
}

/// Checks that a node has its recorded key. A node with an expired certificate can only prove its identity by
/// its key. A record without a key matches nobody.
fn check_key(known: &Node, digest: &str) -> Result<(), CaError> {
    if known.key_digest == digest { Ok(()) } else { Err(CaError::OtherKey(known.id)) }
}

/// The node after a renewal. It is promoted here if that is wanted, but demotion is left to the leader, which
/// first removes the manager from Raft. If a manager lost its data, the leader removes the old Raft member
/// once the new one has its vote.
fn renewed(known: &Node, raft_id: u64, renewal: &Renewal) -> Node {
    let mut node = known.clone();
    let address = renewal.address.clone();
    match &mut node.manager {
        Some(manager) => {
            if !address.is_empty() {
                // The leader's own agent calls through the loopback address, so no session tells its new one.
                let host =
                    |address: &str| Some(address.parse::<std::net::SocketAddr>().ok()?.ip().to_string());
                if host(&manager.address).is_some_and(|old| old == node.status.address) {
                    node.status.address = host(&address).unwrap_or_default();
                }
                manager.address = address;
            }
            if renewal.lost_raft_id == Some(manager.raft_id) {
                manager.raft_id = raft_id;
            }
        }
        None if node.spec.role == NodeRole::Manager => {
            node.role = NodeRole::Manager;
            node.manager = Some(ManagerStatus { raft_id, address });
        }
        None => {}
    }
    node
}

#[cfg(test)]
mod tests {
    use super::*;
    use skep_model::{Availability, NodeDescription};

    fn manager() -> Node {
        let joiner = Joiner {
            token: String::new(),
            request: Vec::new(),
            description: NodeDescription::default(),
            availability: Availability::Active,
            address: "10.0.0.2:2377".into(),
        };
        new_node(NodeId::new(1), NodeRole::Manager, 2, String::new(), &joiner)
    }

    #[test]
    fn a_manager_that_lost_its_disk_is_another_member_of_raft() {
        let known = manager();
        let renew = |lost_raft_id| {
            let renewal = Renewal { address: String::new(), lost_raft_id, format: FORMAT };
            renewed(&known, 9, &renewal).manager.map(|manager| manager.raft_id)
        };
        assert_eq!(renew(None), Some(2), "a plain renewal changes nothing");
        assert_eq!(renew(Some(2)), Some(9));
        assert_eq!(renew(Some(7)), Some(2), "asked again after it was done");
    }

    #[test]
    fn only_who_has_the_key_is_the_node() {
        let node = |digest: &str| Node { key_digest: digest.into(), ..manager() };
        assert!(check_key(&node("aa"), "aa").is_ok());
        for recorded in ["bb", ""] {
            let refused = check_key(&node(recorded), "aa");
            assert!(matches!(refused, Err(CaError::OtherKey(_))), "recorded: '{recorded}'");
        }
    }

    #[test]
    fn a_worker_that_renews_like_a_manager_stays_a_worker() {
        let worker = manager().into_worker();
        let renewal = Renewal { address: "10.0.0.2:2377".into(), lost_raft_id: Some(2), format: FORMAT };
        assert_eq!(renewed(&worker, 9, &renewal), worker);
    }
}
