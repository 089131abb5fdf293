//! Keeps a node on its host. A copy of a host has the node's key, but another host id.
//!
//! Another host may take over a node that is down, because disks are moved to new machines. It may not if the original was
//! heard after its first attempt: then there are two.

use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use skep_model::{BackupTarget, Change, ClonedHost, Node, NodeId, NodeState, Transaction};
use skep_store::{StoreWriter, View, WriteError};

use super::host_notes::WRITTEN_AT_ONCE;
use super::session::Sessions;
use super::{Arrival, DispatchError, Dispatcher};

/// The shortest time between two writes for one clone.
const NOTED_EVERY: Duration = Duration::from_secs(60);
/// Maximum number of clones that are stored for a node.
const CLONES_MAX: usize = 8;

/// Whether a caller with the node's key is another host. Without a host id, its address has to tell.
pub(crate) fn is_clone(node: &Node, host_id: u64, address: &str) -> bool {
    match host_id {
        0 => address != node.status.address && node.status.clones.iter().any(|own| own.address == address),
        _ => node.is_other_host(host_id),
    }
}

/// The changes that pause the backup targets when the only manager runs on another host. Like a restored swarm, it cannot know
/// whether the original still runs, whose backups it would replace.
pub(super) fn paused_targets(view: &View, known: &Node, host_id: u64) -> Vec<Change> {
    let is_moved = known.is_other_host(host_id)
        && known.manager.is_some()
        && view.nodes().all(|other| other.id == known.id || other.manager.is_none());
    let active = view.backup_targets().filter(|target| is_moved && !target.paused);
    active
        .map(|target| Change::Update(BackupTarget { paused: true, ..BackupTarget::clone(target) }.into()))
        .collect()
}

impl Dispatcher {
    /// Fails if the host may not have the node's session.
    pub(super) fn check_host(&self, known: &Node, arrival: &Arrival) -> Result<(), DispatchError> {
        let host_id = arrival.description.host_id;
        let is_confirmed = known.status.clones.iter().any(|own| own.host_id == host_id && own.confirmed);
        let is_free = known.status.state == NodeState::Down && !is_confirmed;
        match !known.is_other_host(host_id) || is_free || self.is_own_agent(known, arrival) {
            true => Ok(()),
            false => Err(DispatchError::Cloned(known.description.hostname.clone())),
        }
    }

    /// The leader's node is where the leader runs. A sole manager that was moved would never be down.
    fn is_own_agent(&self, known: &Node, arrival: &Arrival) -> bool {
        let advertised = known.manager.as_ref().and_then(|own| own.address.parse::<SocketAddr>().ok());
        let is_local =
            |caller: IpAddr| caller.is_loopback() || advertised.is_some_and(|own| own.ip() == caller);
        known.is_member(self.own) && arrival.address.parse::<IpAddr>().is_ok_and(is_local)
    }

    /// As [`Self::check_host`], and stores the attempt.
    pub(super) async fn refuse_clone(&self, node: NodeId, arrival: &Arrival) -> Result<(), DispatchError> {
        let checked = self.writer.view().node(node).map_or(Ok(()), |known| self.check_host(known, arrival));
        if checked.is_err() {
            let noted = |view: &View| {
                let changes =
                    view.node(node).and_then(|known| self.attempt(known, arrival)).into_iter().collect();
                Ok::<_, WriteError>((Transaction { changes }, ()))
            };
            self.writer.change(noted).await?;
        }
        checked
    }

    fn attempt(&self, known: &Node, arrival: &Arrival) -> Option<Change> {
        let (host_id, tried_at, clones) = (arrival.description.host_id, self.env.now(), &known.status.clones);
        let earlier = clones.iter().find(|own| own.host_id == host_id);
        let replaced = earlier.or(clones.first().filter(|_| clones.len() >= CLONES_MAX));
        if !known.is_other_host(host_id)
            || replaced.is_some_and(|own| tried_at.since(own.tried_at) < NOTED_EVERY)
        {
            return None;
        }
        if earlier.is_none() {
            self.sessions.challenge(known.id);
        }
        let (hostname, address) = (arrival.description.hostname.clone(), arrival.address.clone());
        let (mut next, confirmed) = (known.clone(), earlier.is_some_and(|own| own.confirmed));
        next.status.clones.retain(|own| Some(own) != replaced);
        next.status.clones.push(ClonedHost { host_id, hostname, address, tried_at, confirmed });
        Some(Change::Update(next.into()))
    }
}

/// Prepares a node for the store when its host has opened a session.
pub(super) fn greeted(node: &mut Node) {
    let host_id = node.description.host_id;
    node.status.clones.retain(|clone| clone.host_id != host_id);
    for clone in &mut node.status.clones {
        clone.confirmed = true;
    }
}

/// Confirms the clones of nodes that were heard.
pub(super) async fn confirm_clones(writer: &StoreWriter, sessions: &Sessions) -> Result<(), WriteError> {
    let is_due = |node: &Node| {
        node.status.clones.iter().any(|own| !own.confirmed) && sessions.has_answered_challenge(node.id)
    };
    let due: Vec<NodeId> =
        writer.view().nodes().filter(|node| is_due(node)).map(|node| node.id).take(WRITTEN_AT_ONCE).collect();
    if due.is_empty() {
        return Ok(());
    }
    let confirmed = |view: &View, id: &NodeId| {
        let mut next = Node::clone(view.node(*id).filter(|node| is_due(node))?);
        for clone in &mut next.status.clones {
            clone.confirmed = true;
        }
        Some(Change::Update(next.into()))
    };
    let changes = |view: &View| due.iter().filter_map(|id| confirmed(view, id)).collect();
    writer.change(|view| Ok((Transaction { changes: changes(view) }, ()))).await
}
