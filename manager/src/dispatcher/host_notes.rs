//! Stores what the leader learns about hosts during their sessions: new routes, and whether others reach them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use skep_model::{Change, HostRanges, Node, NodeId, NodeState, SessionId, Transaction};
use skep_runtime::Env;
use skep_store::{StoreWriter, View, WriteError};

use super::identities::confirm_clones;
use super::session::Sessions;
use super::{DispatchError, Dispatcher};
use crate::doctor::Checkups;

/// Time between two writes.
const PERIOD: Duration = Duration::from_secs(2);
/// Maximum number of nodes in one write.
pub(super) const WRITTEN_AT_ONCE: usize = 200;
/// How long no other node must reach a node before it is marked. Nodes probe a path again several times in this
/// time, so a short loss has no effect. A new leader also waits this long for reports before it removes marks.
const UNREACHED_FOR: Duration = Duration::from_secs(10);

/// What nodes have reported and is not stored yet.
#[derive(Debug, Default)]
pub(super) struct HostNotes {
    ranges: Mutex<BTreeMap<NodeId, HostRanges>>,
}

impl Dispatcher {
    /// Accepts the new addresses and routes of a node's host. They are stored within a few seconds.
    ///
    /// # Errors
    /// If this is not the node's current session.
    pub fn ranges(&self, node: NodeId, session: SessionId, ranges: HostRanges) -> Result<(), DispatchError> {
        if !self.sessions.is_open(node, session) {
            return Err(DispatchError::NoSession(session));
        }
        self.notes.ranges.lock().insert(node, bounded(&ranges));
        Ok(())
    }
}

/// The reported ranges, within the limits of the store.
pub(crate) fn bounded(ranges: &HostRanges) -> HostRanges {
    HostRanges::new(ranges.addresses.iter().copied(), ranges.routes.iter().copied())
}

impl HostNotes {
    /// Forgets what the node has reported before its greeting.
    pub(super) fn greeted(&self, node: NodeId) {
        self.ranges.lock().remove(&node);
    }

    /// Runs until it is dropped.
    pub(super) async fn keep(
        self: Arc<Self>,
        env: Env,
        writer: StoreWriter,
        (sessions, checkups): (Arc<Sessions>, Arc<Checkups>),
    ) {
        let (began, mut suspects) = (env.uptime(), BTreeMap::new());
        loop {
            env.sleep(PERIOD).await;
            if let Err(error) = confirm_clones(&writer, &sessions).await {
                tracing::warn!(%error, "the clones of hosts could not be stored; trying again");
            }
            let (now, connected) = (env.uptime(), sessions.nodes());
            let unreached = checkups.unreached(&connected);
            suspects =
                unreached.into_iter().map(|id| (id, suspects.get(&id).copied().unwrap_or(now))).collect();
            let has_waited = |since: Duration| now.saturating_sub(since) >= UNREACHED_FOR;
            let is_unreachable = |node: &Node| match suspects.get(&node.id) {
                Some(since) => node.status.unreachable || has_waited(*since),
                None => {
                    node.status.unreachable && !(has_waited(began) && node.status.state == NodeState::Ready)
                }
            };
            if let Err(error) = self.write(&writer, is_unreachable).await {
                tracing::warn!(%error, "the routes and the reachability of nodes could not be stored; trying again");
            }
        }
    }

    async fn write(
        &self,
        writer: &StoreWriter,
        is_unreachable: impl Fn(&Node) -> bool + Sync,
    ) -> Result<(), WriteError> {
        let due = self.due(&writer.view(), &is_unreachable);
        if due.is_empty() {
            return Ok(());
        }
        let noted = |known: &Arc<Node>| {
            let mut next = Node::clone(known);
            next.status.unreachable = is_unreachable(known);
            next.description.ranges = self.ranges.lock().get(&known.id).cloned().or(next.description.ranges);
            Change::Update(next.into())
        };
        let changes = |view: &View| due.iter().filter_map(|id| view.node(*id)).map(noted).collect();
        writer.change(|view| Ok((Transaction { changes: changes(view) }, ()))).await
    }

    /// The nodes to write next. Forgets the ranges that are stored.
    fn due(&self, view: &View, is_unreachable: impl Fn(&Node) -> bool) -> BTreeSet<NodeId> {
        let mut notes = self.ranges.lock();
        notes.retain(|id, new| {
            view.node(*id).is_some_and(|node| node.description.ranges.as_ref() != Some(new))
        });
        let marked = view.nodes().filter(|node| node.status.unreachable != is_unreachable(node));
        marked.map(|node| node.id).chain(notes.keys().copied()).take(WRITTEN_AT_ONCE).collect()
    }
}
