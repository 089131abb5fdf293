//! Decides which nodes are down.
//!
//! There is one rule: silence counts against a node only while the leader is sure to hear. After any doubt about that,
//! all nodes get as much time as they do with a new leader.

use std::collections::BTreeMap;
use std::time::Duration;

use skep_model::{Node, NodeId, NodeState, Timestamp, limits};
use skep_store::View;

use super::restart::grace;

/// How much longer than usual a node may be silent if it has to connect first.
const CONNECT_FACTOR: u32 = 2;
/// How much longer than usual the leader rather blames itself: for the silence of most nodes, or of its own.
const DOUBT_FACTOR: u32 = 10;
/// If so many nodes connect, or first answer, between two looks, the others may just be waiting for their turn.
const RUSH: usize = 10;

// When the leader's doubt has ended, nodes still get the time to connect.
const _: () = assert!(
    limits::HEARTBEATS_MISSED_MAX * (DOUBT_FACTOR + CONNECT_FACTOR) == limits::HEARTBEATS_MISSED_BY_MOST_MAX
);

/// What the leader knows of a node's session.
#[derive(Clone, Copy, Debug, Default)]
pub(in crate::dispatcher) struct SessionActivity {
    /// The last sign of life.
    pub(in crate::dispatcher) at: Duration,
    /// Whether the node is about to stop.
    pub(in crate::dispatcher) leaving: bool,
    /// Whether its agent still waits for the first update.
    pub(in crate::dispatcher) opening: bool,
}

/// What the leader sees at one look. All durations since a start are its uptime, because the clock may be changed.
#[derive(Clone, Debug, Default)]
pub(super) struct Evidence {
    pub(super) now: Duration,
    pub(super) clock: Timestamp,
    /// How long the leader slept before this look.
    pub(super) slept: Duration,
    pub(super) sessions: BTreeMap<NodeId, SessionActivity>,
    /// Number of agents that have not answered their first update.
    pub(super) unanswered: usize,
    pub(super) queue_is_full: bool,
    /// Whether the leader was down a moment ago, and perhaps the whole swarm with it.
    pub(super) just_started: bool,
    /// The leader's own node.
    pub(super) own: Option<NodeId>,
}

/// What one look passes on to the next.
#[derive(Clone, Debug, Default)]
pub(super) struct LivenessState {
    /// Since when nodes without a session have been missing.
    absent: BTreeMap<NodeId, Duration>,
    /// The nodes that restart, with the times of their notices.
    restarts: BTreeMap<NodeId, Timestamp>,
    /// When the leader last doubted that it hears.
    doubted: Option<Duration>,
    pub(super) unanswered: usize,
}

impl LivenessState {
    /// Whether the node has announced a restart since the look. It may have come and gone meanwhile.
    pub(super) fn has_new_notice(&self, node: &Node) -> bool {
        node.is_restarting() && self.restarts.get(&node.id) != Some(&node.status.since)
    }
}

/// What to do about a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Verdict {
    /// Its state should be this one.
    Is(NodeState),
    /// It has a session although it is marked as down. It becomes ready when it connects again.
    Reconnect,
}

/// The time between two heartbeats of a node.
pub(in crate::dispatcher) fn heartbeat_period(view: &View) -> Duration {
    let wanted =
        view.cluster().map_or(limits::HEARTBEAT_PERIOD_DEFAULT, |cluster| cluster.spec.heartbeat_period);
    wanted.max(Duration::from_secs(view.node_count() as u64) / limits::HEARTBEATS_A_SECOND_MAX)
}

/// The verdicts on the nodes whose state is not what the evidence says.
pub(super) fn judge(
    view: &View,
    evidence: &Evidence,
    before: &LivenessState,
) -> (LivenessState, Vec<(NodeId, Verdict)>) {
    let (period, now) = (heartbeat_period(view), evidence.now);
    let doubted = if may_be_deaf(period, evidence, before) { Some(now) } else { before.doubted };
    let absent = view.nodes().filter(|node| node.may_be_up() && !evidence.sessions.contains_key(&node.id));
    let absent = absent.map(|node| (node.id, absent_since(node, before).unwrap_or(now))).collect();
    let restarts = view.nodes().filter(|node| node.is_restarting());
    let restarts = restarts.map(|node| (node.id, node.status.since)).collect();
    let memory = LivenessState { absent, restarts, doubted, unanswered: evidence.unanswered };
    let verdicts = view.nodes().filter_map(|node| Some((node.id, verdict(view, node, evidence, &memory)?)));
    let verdicts = verdicts.collect();
    (memory, verdicts)
}

fn absent_since(node: &Node, before: &LivenessState) -> Option<Duration> {
    before.absent.get(&node.id).copied().filter(|_| !before.has_new_notice(node))
}

/// Whether the leader did not run, is too busy to let agents in, or has lost most nodes at once.
fn may_be_deaf(period: Duration, evidence: &Evidence, before: &LivenessState) -> bool {
    let arrived = before.absent.keys().filter(|node| evidence.sessions.contains_key(node)).count();
    let answered = before.unanswered.saturating_sub(evidence.unanswered);
    let overdue = period * 3 / 2..period * limits::HEARTBEATS_MISSED_MAX * DOUBT_FACTOR;
    let is_missed =
        |heard: &&SessionActivity| !heard.leaving && overdue.contains(&evidence.now.saturating_sub(heard.at));
    let missed = evidence.sessions.values().filter(is_missed).count();
    let is_busy = evidence.queue_is_full || arrived.max(answered) >= RUSH;
    evidence.slept > period || is_busy || (missed > 1 && missed * 2 > evidence.sessions.len())
}

fn verdict(view: &View, node: &Node, evidence: &Evidence, memory: &LivenessState) -> Option<Verdict> {
    let (period, state) = (heartbeat_period(view), node.status.state);
    let patience = period * limits::HEARTBEATS_MISSED_MAX;
    let is_over = |since: Duration, time: Duration| evidence.now.saturating_sub(since) > time;
    let is_sure_for = |time| memory.doubted.is_none_or(|at| is_over(at, time));
    let heard = evidence.sessions.get(&node.id);
    let (since, patience_now) = match heard {
        Some(heard) => (heard.at, patience),
        None => (*memory.absent.get(&node.id)?, patience * CONNECT_FACTOR),
    };
    let is_lost = match evidence.own == Some(node.id) {
        // The tasks of the only node have nowhere else to go.
        true => view.node_count() > 1 && is_over(since, patience_now * DOUBT_FACTOR),
        false => is_over(since, patience_now),
    };
    if is_lost && is_over(since, grace(view, node)) && is_sure_for(patience * CONNECT_FACTOR) {
        return Some(Verdict::Is(NodeState::Down));
    }
    match (heard, state) {
        (None, NodeState::Ready)
            if evidence.just_started || (is_over(since, period) && is_sure_for(period)) =>
        {
            Some(Verdict::Is(NodeState::Unknown))
        }
        (None | Some(SessionActivity { leaving: true, .. } | SessionActivity { opening: true, .. }), _) => {
            None
        }
        // The node was marked while its agent connected, found it ready and wrote nothing.
        (_, NodeState::Unknown) => Some(Verdict::Is(NodeState::Ready)),
        // The session of a node that has just left the swarm gets time to end.
        (_, NodeState::Down) if node.status.since.wait_end(period, evidence.clock).is_none() => {
            Some(Verdict::Reconnect)
        }
        _ => None,
    }
}
