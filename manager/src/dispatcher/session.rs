//! Keeps track of the open sessions.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use skep_model::{NodeId, SessionId, Timestamp, deadlines};
use skep_runtime::Latest;
use skep_store::View;
use tokio::sync::Notify;

use super::admission::Unanswered;
use super::affected::{AffectedNodes, Pending};
use super::endpoints::EndpointIndex;
use super::liveness::SessionActivity;

/// How long a session that has just sent an update waits before it sends more of what is not urgent, for each open
/// session. With a thousand nodes, each would otherwise get an update for every task of a large service, and for
/// every other node.
const PAUSE_EACH: Duration = Duration::from_millis(1);
/// Longest such wait.
const PAUSE_LONGEST: Duration = Duration::from_secs(5);
/// Stands for the version of the last table before there was any.
const NOTHING_SENT: u64 = u64::MAX;

/// The session of one agent.
#[derive(Debug)]
struct Open {
    id: SessionId,
    /// The leader's uptime at the last sign of life.
    seen: Duration,
    /// The version of the endpoint table that the node reports as applied.
    applied: u64,
    /// The version of the last table that the node has to confirm.
    sent: u64,
    /// The store version up to which the last table sent is still correct.
    current: u64,
    /// Whether the node is about to stop.
    leaving: bool,
    /// Whether a new host has claimed to be this node since its last sign of life.
    challenged: bool,
    /// When the first update was sent, while it is not known whether the node's clock is behind.
    clock_doubt: Option<Timestamp>,
    /// Holds the node's turn until its first heartbeat or report.
    unanswered: Option<Unanswered>,
    /// What the session has not looked at yet.
    delta: Pending,
    /// The store versions of the first and the last commit with such changes; none if there is none.
    unseen: Option<(u64, u64)>,
    /// Wakes the session.
    wake: Arc<Notify>,
}

impl Open {
    /// The store version up to which the node's endpoints are right. What does not concern it counts as applied.
    fn applied_up_to(&self, announced: u64) -> u64 {
        let current = self.unseen.map_or(announced, |unseen| unseen.0 - 1).max(self.current);
        if self.applied >= self.sent { current.max(self.applied) } else { self.applied }
    }
}

#[derive(Debug, Default)]
struct SessionTable {
    open: BTreeMap<NodeId, Open>,
    /// The nodes that were up when this manager took over, and have neither connected nor been found down since. They still
    /// use the last table of the leader before.
    expected: BTreeSet<NodeId>,
    /// The store version up to which all sessions were told what concerns them.
    announced: u64,
}

/// All open sessions by node.
#[derive(Debug)]
pub(super) struct Sessions {
    state: Mutex<SessionTable>,
    /// Changes whenever a node reports an applied table, and with each commit.
    acknowledged: Latest<u64>,
    /// The source of the endpoint tables for all sessions.
    endpoint_index: EndpointIndex,
    pub(super) proxies: Arc<crate::routes::Proxies>,
}

impl Default for Sessions {
    fn default() -> Self {
        Self {
            state: Mutex::default(),
            acknowledged: Latest::new(0),
            endpoint_index: EndpointIndex::default(),
            proxies: Arc::default(),
        }
    }
}

impl Sessions {
    /// The sessions of a new leader, to which these nodes have yet to connect.
    pub(super) fn expecting(nodes: BTreeSet<NodeId>) -> Self {
        let state = SessionTable { expected: nodes, ..SessionTable::default() };
        Self { state: Mutex::new(state), ..Self::default() }
    }

    /// Opens a session, which begins with everything as changes. An earlier one of the same node ends.
    pub(super) fn open(&self, node: NodeId, id: SessionId, now: Duration, leaving: bool) -> Arc<Notify> {
        let wake = Arc::new(Notify::new());
        let open = Open {
            id,
            seen: now,
            applied: 0,
            sent: NOTHING_SENT,
            current: 0,
            leaving,
            challenged: false,
            clock_doubt: None,
            unanswered: None,
            delta: Pending::everything(),
            unseen: None,
            wake: Arc::clone(&wake),
        };
        let mut state = self.state.lock();
        state.expected.remove(&node);
        if let Some(earlier) = state.open.insert(node, open) {
            earlier.wake.notify_one();
        }
        wake
    }

    /// Gives the sessions what they have to look at, and wakes them. `version` is that of the latest commit.
    pub(super) fn announce(&self, concerned: &AffectedNodes, version: u64) {
        let mut state = self.state.lock();
        let first = state.announced + 1;
        let add = |open: &mut Open, delta: &Pending| {
            // A session with changes is awake or in a pause, which only some changes make shorter.
            let first_tasks = open.delta.tasks.is_empty() && !delta.tasks.is_empty();
            if open.delta.is_empty() || delta.urgent || first_tasks {
                open.wake.notify_one();
            }
            open.delta.add(delta);
            if !delta.is_only_tunnels() {
                open.unseen = Some((open.unseen.map_or(first, |unseen| unseen.0), version));
            }
        };
        if !concerned.everybody.is_empty() {
            state.open.values_mut().for_each(|open| add(open, &concerned.everybody));
        }
        for (node, delta) in &concerned.nodes {
            state.open.get_mut(node).into_iter().for_each(|open| add(open, delta));
        }
        state.announced = version;
        drop(state);
        self.acknowledged.update(|count| *count += 1);
    }

    /// Lets the node's session look for changes at once.
    pub(super) fn wake(&self, node: NodeId) {
        if let Some(open) = self.state.lock().open.get_mut(&node) {
            open.delta.urgent = true;
            open.wake.notify_one();
        }
    }

    /// What the session has not looked at yet; none if it has ended.
    pub(super) fn take_pending(&self, node: NodeId, id: SessionId) -> Option<Pending> {
        let mut state = self.state.lock();
        let open = state.open.get_mut(&node).filter(|open| open.id == id)?;
        Some(std::mem::take(&mut open.delta))
    }

    /// How long a session that has just sent an update may sleep on: not at all if it has ended or has urgent
    /// changes. Further backends wait until the node has applied the last ones, so that a slow node gets fewer
    /// tables instead of falling behind.
    pub(super) fn pause(&self, node: NodeId, id: SessionId) -> Duration {
        let state = self.state.lock();
        let sessions = u32::try_from(state.open.len()).unwrap_or(u32::MAX);
        match state.open.get(&node).filter(|open| open.id == id && !open.delta.urgent) {
            Some(open) if open.delta.backends && open.delta.tasks.is_empty() && open.applied < open.sent => {
                PAUSE_LONGEST
            }
            Some(_) => PAUSE_EACH.saturating_mul(sessions).min(PAUSE_LONGEST),
            None => Duration::ZERO,
        }
    }

    /// Counts the request for a new session as a sign of life in the node's old one.
    pub(super) fn greeted(&self, node: NodeId, now: Duration) {
        self.state.lock().open.get_mut(&node).into_iter().for_each(|open| open.seen = now);
    }

    /// Notes that a new host claims to be this node.
    pub(super) fn challenge(&self, node: NodeId) {
        self.state.lock().open.get_mut(&node).into_iter().for_each(|open| open.challenged = true);
    }

    /// Whether the node has given a sign of life since the last such claim.
    pub(super) fn has_answered_challenge(&self, node: NodeId) -> bool {
        self.state.lock().open.get(&node).is_some_and(|open| !open.challenged)
    }

    /// Keeps `unanswered` until the node gives a sign of life in its session.
    pub(super) fn await_answer(&self, node: NodeId, unanswered: Unanswered) {
        if let Some(open) = self.state.lock().open.get_mut(&node) {
            open.unanswered = Some(unanswered);
        }
    }

    /// Notes that the node's clock may be behind, and that its first update is sent at `now`.
    pub(super) fn doubt_clock(&self, node: NodeId, now: Timestamp) {
        self.state.lock().open.get_mut(&node).into_iter().for_each(|open| open.clock_doubt = Some(now));
    }

    /// Takes the time that [`Self::doubt_clock`] has noted for this session.
    pub(super) fn take_clock_doubt(&self, node: NodeId, id: SessionId) -> Option<Timestamp> {
        self.state.lock().open.get_mut(&node).filter(|open| open.id == id)?.clock_doubt.take()
    }

    /// The nodes with an open session.
    pub(super) fn nodes(&self) -> BTreeSet<NodeId> {
        self.state.lock().open.keys().copied().collect()
    }

    /// Number of sessions whose agents have not answered their first update yet.
    pub(super) fn unanswered(&self) -> usize {
        self.state.lock().open.values().filter(|open| open.unanswered.is_some()).count()
    }

    /// Number of sessions that were sent their first update.
    pub(super) fn begun(&self) -> usize {
        self.state.lock().open.values().filter(|open| open.sent != NOTHING_SENT).count()
    }

    /// What is known of each session at this uptime.
    pub(super) fn heard(&self, now: Duration) -> BTreeMap<NodeId, SessionActivity> {
        let heard = |open: &Open| {
            let opening = open.sent == NOTHING_SENT && now < open.seen + deadlines::SESSION_OPENED;
            SessionActivity { at: open.seen, leaving: open.leaving, opening }
        };
        self.state.lock().open.iter().map(|(node, open)| (*node, heard(open))).collect()
    }

    /// Whether this is the node's current session.
    pub(super) fn is_open(&self, node: NodeId, id: SessionId) -> bool {
        self.state.lock().open.get(&node).is_some_and(|open| open.id == id)
    }

    /// Records a sign of life. Returns false if this is not the node's current session.
    pub(super) fn touch(&self, node: NodeId, id: SessionId, now: Duration, applied: u64) -> bool {
        let delta = {
            let mut state = self.state.lock();
            let Some(open) = state.open.get_mut(&node).filter(|open| open.id == id) else { return false };
            open.seen = now;
            open.unanswered = None;
            open.challenged = false;
            let delta = applied > open.applied;
            open.applied = open.applied.max(applied);
            if delta && open.delta.backends {
                open.wake.notify_one();
            }
            delta
        };
        if delta {
            self.acknowledged.update(|count| *count += 1);
        }
        true
    }

    /// The leader's uptime when the node last gave a sign of life in its session.
    pub(super) fn last_seen(&self, node: NodeId) -> Option<Duration> {
        self.state.lock().open.get(&node).map(|open| open.seen)
    }

    /// Closes the session of a node, or stops expecting one.
    pub(super) fn close(&self, node: NodeId) {
        let mut state = self.state.lock();
        state.expected.remove(&node);
        if let Some(closed) = state.open.remove(&node) {
            closed.wake.notify_one();
        }
        drop(state);
        self.acknowledged.update(|count| *count += 1);
    }

    /// Records that the node has to confirm the table with version `sent`, and that the services in it are
    /// correct up to the store version `current`.
    pub(super) fn table_sent(&self, node: NodeId, sent: u64, current: u64) {
        if let Some(open) = self.state.lock().open.get_mut(&node) {
            open.sent = sent;
            open.current = current;
            open.unseen = open
                .unseen
                .filter(|unseen| unseen.1 > current)
                .map(|unseen| (unseen.0.max(current + 1), unseen.1));
        }
    }

    /// Whether all nodes that are up, except `except`, have applied the endpoints of this store version.
    pub(super) fn all_applied(&self, view: &View, version: u64, except: Option<NodeId>) -> bool {
        let state = self.state.lock();
        // A node may have been removed before it could connect.
        if state.expected.iter().any(|node| view.node(*node).is_some_and(|it| it.may_be_up())) {
            return false;
        }
        let mut others = state.open.iter().filter(|(node, _)| Some(**node) != except);
        others.all(|(_, open)| open.applied_up_to(state.announced) >= version)
    }

    /// Whether the node has applied the endpoints of this store version, or has no session. If not, it is sent them
    /// without delay.
    pub(super) fn hasten(&self, node: NodeId, version: u64) -> bool {
        let is_applied = {
            let state = self.state.lock();
            state.open.get(&node).is_none_or(|open| open.applied_up_to(state.announced) >= version)
        };
        if !is_applied {
            self.wake(node);
        }
        is_applied
    }

    /// The source of the endpoint tables for all sessions.
    pub(super) fn endpoint_index(&self) -> &EndpointIndex {
        &self.endpoint_index
    }

    /// Changes whenever a node reports an applied table or a session is closed, and with each commit.
    pub(super) fn acknowledged(&self) -> &Latest<u64> {
        &self.acknowledged
    }
}
