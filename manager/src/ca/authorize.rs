//! Checks which callers may make which calls.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use skep_identity::{Peer, TlsPeer};
use skep_model::{ClusterId, Node, NodeRole, Timestamp};
use skep_runtime::Env;
use skep_store::Store;
use tonic::{Request, Status};

use crate::consensus::status::unknown_node;
use crate::dispatcher::{DispatchError, is_clone};
use crate::peer_versions::admit;

/// How long a manager counts as informed after it has heard from a known manager. A leader sends messages ten
/// times a second.
const INFORMED_FOR: Duration = Duration::from_secs(3);

/// Checks every caller: the swarm and expiry of its certificate, its role, and whether the node is still a
/// member.
#[derive(Clone, Debug)]
pub(crate) struct Authorizer {
    cluster: ClusterId,
    env: Env,
    store: Arc<Store>,
    /// When a manager known to the store last sent a message, in nanoseconds.
    last_contact: Arc<AtomicU64>,
}

impl Authorizer {
    pub(crate) fn new(cluster: ClusterId, env: Env, store: Arc<Store>) -> Self {
        Self { cluster, env, store, last_contact: Arc::default() }
    }

    /// The caller, if it has a valid certificate of this swarm. It may have been removed from the swarm
    /// since. Use this for messages that a manager must accept even if it does not know the other managers
    /// yet.
    pub(crate) fn certified<T>(&self, request: &Request<T>) -> Result<Peer, Status> {
        let peer = request.extensions().get::<TlsPeer>().and_then(|connection| connection.peer);
        let peer =
            peer.ok_or_else(|| Status::unauthenticated("this call needs the certificate of a member"))?;
        if peer.cluster != self.cluster {
            return Err(Status::permission_denied("the certificate belongs to another swarm"));
        }
        if peer.not_after <= self.env.now() {
            return Err(Status::unauthenticated("the node's certificate has expired"));
        }
        Ok(peer)
    }

    /// Fails unless the caller is certified, and the version that it has last stated works with this one.
    pub(crate) fn admitted<T>(&self, request: &Request<T>) -> Result<(), Status> {
        let caller = self.certified(request)?.node;
        self.store.view().node(caller).map_or(Ok(()), |node| admit(&node.description))
    }

    /// The caller, if it is a node of this swarm. A demoted manager counts as a worker even if its
    /// certificate says otherwise.
    pub(crate) fn member<T>(&self, request: &Request<T>) -> Result<Peer, Status> {
        let peer = self.certified(request)?;
        // An empty store has not caught up yet and knows no members.
        let view = self.store.view();
        match view.node(peer.node) {
            Some(node) if node.role == NodeRole::Worker => Ok(Peer { role: NodeRole::Worker, ..peer }),
            None if view.nodes().next().is_some() => Err(unknown_node(format!(
                "node {} was removed from the swarm, unless this manager is still catching up",
                peer.node
            ))),
            _ => Ok(peer),
        }
    }

    /// The same, but no copy of the node's host. For calls that speak for a node without a session. `host_id` is 0 if
    /// the call has none.
    pub(crate) fn original<T>(&self, request: &Request<T>, host_id: u64) -> Result<Peer, Status> {
        let (peer, view) = (self.member(request)?, self.store.view());
        match view.node(peer.node).filter(|node| is_clone(node, host_id, &caller_address(request))) {
            Some(node) => Err(DispatchError::Cloned(node.description.hostname.clone()).into()),
            None => Ok(peer),
        }
    }

    /// Fails if the caller is at the address of a host that has run beside the node whose key it has.
    pub(crate) fn refuse_clone<T>(&self, request: &Request<T>, peer: Peer) -> Result<(), Status> {
        let view = self.store.view();
        let is_cloned = |node: &&Arc<Node>| {
            node.status.clones.iter().any(|own| own.confirmed) && is_clone(node, 0, &caller_address(request))
        };
        match view.node(peer.node).filter(is_cloned) {
            Some(node) => Err(DispatchError::Cloned(node.description.hostname.clone()).into()),
            None => Ok(()),
        }
    }

    /// The caller's Raft id, if it is a manager.
    pub(crate) fn raft_id<T>(&self, request: &Request<T>) -> Option<u64> {
        let peer = self.certified(request).ok()?;
        Some(self.store.view().node(peer.node)?.manager.as_ref()?.raft_id)
    }

    /// The caller, if it may send Raft messages to a manager that is not the leader. Such a manager may lag
    /// behind and not know all managers yet, and it can only learn about them by accepting their messages. It
    /// therefore trusts the role in the certificate, unless it has just heard from a manager that it knows.
    pub(crate) fn manager<T>(&self, request: &Request<T>) -> Result<Peer, Status> {
        let peer = self.certified(request)?;
        let now = self.env.now();
        if self.member(request).is_ok_and(|member| member.role == NodeRole::Manager) {
            return Ok(peer);
        }
        if now.since(Timestamp::from_nanos(self.last_contact.load(Ordering::Relaxed))) < INFORMED_FOR {
            return Err(Status::permission_denied(format!(
                "node {} is not a manager of this swarm",
                peer.node
            )));
        }
        Ok(peer)
    }

    /// Notes a message of Raft. Other calls bring no news: a manager that lags behind may even be pinging itself.
    pub(crate) fn note_raft_message<T>(&self, request: &Request<T>) {
        if self.member(request).is_ok_and(|member| member.role == NodeRole::Manager) {
            self.last_contact.store(self.env.now().as_nanos(), Ordering::Relaxed);
        }
    }
}

/// The caller's address as given by the connection; empty if unknown.
pub(crate) fn caller_address<T>(request: &Request<T>) -> String {
    let connection = request.extensions().get::<TlsPeer>();
    connection
        .and_then(|connection| connection.address)
        .map(|address| address.to_string())
        .unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;
    use skep_model::{Change, ClonedHost, Meta, NodeDescription, NodeId, NodeSpec, NodeStatus, Transaction};

    fn known(id: u128, role: NodeRole) -> Change {
        let node = Node {
            id: NodeId::new(id),
            meta: Meta::default(),
            spec: NodeSpec::default(),
            role,
            description: NodeDescription::default(),
            status: NodeStatus::default(),
            manager: None,
            key_digest: String::new(),
            certificate: None,
            number: 0,
        };
        Change::Create(node.into())
    }

    #[test]
    fn a_clone_of_a_manager_is_known_by_its_address() {
        let (store, cluster) = (Arc::new(Store::default()), ClusterId::new(7));
        let Change::Create(skep_model::Object::Node(node)) = known(1, NodeRole::Manager) else { panic!() };
        let mut node = Node::clone(&node);
        let (hostname, address, tried_at) = ("copy".into(), "192.0.2.2".into(), Timestamp::NEVER);
        node.status.clones.push(ClonedHost { host_id: 2, hostname, address, tried_at, confirmed: true });
        let peer = Peer { node: node.id, role: NodeRole::Manager, cluster, not_after: Timestamp::NEVER };
        let changes = vec![Change::Create(node.into())];
        store.apply(1, Timestamp::from_nanos(1), Transaction { changes }).unwrap();
        let authorizer = Authorizer::new(cluster, Env::real(), store);
        for (address, is_accepted) in [("192.0.2.1", true), ("192.0.2.2", false)] {
            let mut request = Request::new(());
            request.extensions_mut().insert(TlsPeer { peer: Some(peer), address: address.parse().ok() });
            assert_eq!(authorizer.refuse_clone(&request, peer).is_ok(), is_accepted);
        }
    }

    #[test]
    fn a_manager_that_lags_behind_hears_those_that_it_does_not_know_yet() {
        let store = Arc::new(Store::default());
        let (cluster, not_after) = (ClusterId::new(7), Timestamp::from_nanos(u64::MAX));
        let authorizer = Authorizer::new(cluster, Env::real(), Arc::clone(&store));
        let from = |id: u128, cluster: ClusterId| {
            let peer = Peer { node: NodeId::new(id), role: NodeRole::Manager, cluster, not_after };
            let mut request = Request::new(());
            request.extensions_mut().insert(TlsPeer { peer: Some(peer), address: None });
            request
        };
        assert!(authorizer.member(&from(2, cluster)).is_ok(), "nobody is known yet");
        let changes = vec![known(1, NodeRole::Manager), known(3, NodeRole::Worker)];
        store.apply(1, Timestamp::from_nanos(1), Transaction { changes }).unwrap();
        assert!(authorizer.member(&from(1, cluster)).is_ok());
        assert!(authorizer.member(&from(2, cluster)).is_err());
        assert!(authorizer.certified(&from(2, cluster)).is_ok());
        assert!(authorizer.certified(&from(2, ClusterId::new(8))).is_err());

        // A demoted manager still has its old certificate.
        assert_eq!(authorizer.member(&from(1, cluster)).unwrap().role, NodeRole::Manager);
        assert_eq!(authorizer.member(&from(3, cluster)).unwrap().role, NodeRole::Worker);
        for stranger in [2, 3] {
            assert!(authorizer.manager(&from(stranger, cluster)).is_ok(), "nobody else was heard");
        }
        assert!(authorizer.manager(&from(1, cluster)).is_ok());
        assert!(authorizer.manager(&from(2, cluster)).is_ok(), "a ping does not count");
        authorizer.note_raft_message(&from(1, cluster));
        for stranger in [2, 3] {
            assert!(authorizer.manager(&from(stranger, cluster)).is_err(), "{stranger}");
        }
    }
}
