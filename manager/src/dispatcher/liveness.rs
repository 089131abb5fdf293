//! Detects which nodes are down by their missing heartbeats.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use skep_model::{Change, Node, NodeId, NodeState, NodeStatus, Timestamp, Transaction, limits};
use skep_runtime::Env;
use skep_store::{StoreWriter, View, WriteError};

use super::Dispatcher;
use super::admission::Admission;
use super::session::Sessions;

/// How much longer than usual a new leader waits for agents to connect.
const NEW_LEADER_FACTOR: u32 = 2;
/// How much longer than usual the leader waits for the agent of its own node. That host is running, so a silent
/// agent is more likely to be slow than lost.
const OWN_NODE_FACTOR: u32 = 10;
/// If the leader's process is younger than this, it was down a moment ago, and perhaps the whole swarm with
/// it.
const JUST_STARTED: Duration = Duration::from_secs(60);
/// Maximum number of nodes that are marked in one write.
const MARKED_AT_ONCE: usize = 200;
/// If so many nodes connect, or first answer, within half a heartbeat period, the others may just be waiting for
/// their turn.
const RUSH: usize = 10;
/// A new leader plans at once if no more nodes than this are missing.
const MISSING_FEW: usize = 100;
/// Otherwise it waits at most this long for each node of the swarm.
const RETURN_EACH: Duration = Duration::from_millis(3);
/// Time between two counts of the missing nodes.
const RETURN_LOOK: Duration = Duration::from_millis(50);

impl Dispatcher {
    /// Waits while many nodes have yet to connect to this new leader. Plans would take the CPU from them, and give
    /// all tasks to those that came first.
    pub(crate) fn until_most_are_back(&self) -> impl Future<Output = ()> + use<> {
        let (env, sessions) = (self.env.clone(), Arc::clone(&self.sessions));
        let expected = self.writer.view().nodes().filter(|node| node.may_be_there()).count();
        let end = env.uptime() + RETURN_EACH.saturating_mul(u32::try_from(expected).unwrap_or(u32::MAX));
        async move {
            while sessions.begun() + MISSING_FEW < expected && env.uptime() < end {
                env.sleep(RETURN_LOOK).await;
            }
        }
    }
}

/// Marks nodes as down when they have missed too many heartbeats. Nodes that have not connected to this
/// leader yet are marked as unknown. `own` is this manager's Raft id. Runs until it is dropped.
pub(super) async fn watch(
    env: Env,
    writer: StoreWriter,
    sessions: Arc<Sessions>,
    admission: Admission,
    own: u64,
) {
    let (mut absent, mut unanswered) = (BTreeMap::new(), 0_usize);
    if env.uptime() < JUST_STARTED {
        let all: Vec<NodeId> = writer.view().nodes().map(|node| node.id).collect();
        mark_unknown(&env, &writer, &sessions, &all).await;
    }
    loop {
        let (period, before) = (heartbeat_period(&writer.view()), env.uptime());
        env.sleep(period / 2).await;
        let now = env.uptime();
        if now - before > period {
            tracing::warn!(
                ms = (now - before).as_millis(),
                "this leader did not run for a while; nodes are not blamed for missed heartbeats in that time"
            );
            sessions.forgive(now);
            absent.clear();
        }
        // Marking nodes now would add work, and so keep out even more of them.
        let arrived = absent.keys().filter(|node| sessions.last_seen(**node).is_some()).count();
        let answered = unanswered.saturating_sub(sessions.unanswered());
        if arrived.max(answered) >= RUSH || admission.is_full() {
            sessions.forgive(now);
            absent.clear();
        }
        for node in mistaken(&writer.view(), &sessions, env.now(), now) {
            tracing::info!(%node, "the node is marked as down but has a session; closing it, so that the node connects again");
            sessions.close(node);
        }
        mark_unknown(&env, &writer, &sessions, &unheard(&writer.view(), &absent, now)).await;
        for (node, silent) in lost_nodes(&writer.view(), &sessions, &mut absent, now, own) {
            // It may have come back while the nodes before it were written, or wait for its turn.
            if admission.is_full() || sessions.last_seen(node).is_some_and(|seen| seen >= now) {
                continue;
            }
            sessions.close(node);
            if let Err(error) = mark_down(&env, &writer, node, silent).await {
                tracing::warn!(%node, %error, "the node could not be marked as down");
            }
        }
        // Counted last, so that the sessions closed above do not pass for answered.
        unanswered = sessions.unanswered();
    }
}

/// The time between two heartbeats of a node.
pub(super) fn heartbeat_period(view: &View) -> Duration {
    let wanted =
        view.cluster().map_or(limits::HEARTBEAT_PERIOD_DEFAULT, |cluster| cluster.spec.heartbeat_period);
    wanted.max(Duration::from_secs(view.node_count() as u64) / limits::HEARTBEATS_A_SECOND_MAX)
}

/// The nodes that have been silent for too long but still count as available, with the time of silence.
/// `absent` remembers since when nodes without a session have been missing. These get more time, to connect
/// to a new leader or to connect for the first time. All times are this leader's uptime, because the clock
/// may be changed.
fn lost_nodes(
    view: &View,
    sessions: &Sessions,
    absent: &mut BTreeMap<NodeId, Duration>,
    now: Duration,
    own: u64,
) -> BTreeMap<NodeId, Duration> {
    let patience = heartbeat_period(view) * limits::HEARTBEATS_MISSED_MAX;
    let own = view.member(own).map(|node| node.id);
    let expected = view.nodes().filter(|node| node.may_be_there() || sessions.is_leaving(node.id));
    let expected: BTreeSet<NodeId> = expected.map(|node| node.id).collect();
    absent.retain(|node, _| expected.contains(node) && sessions.last_seen(*node).is_none());
    let silent = expected.into_iter().filter_map(|node| {
        let (since, patience) = match sessions.last_seen(node) {
            Some(seen) => (seen, patience),
            None => (*absent.entry(node).or_insert(now), patience * NEW_LEADER_FACTOR),
        };
        let silent = now.saturating_sub(since);
        let is_lost = match own == Some(node) {
            // The tasks of the only node have nowhere else to go.
            true => view.node_count() > 1 && silent > patience * OWN_NODE_FACTOR,
            false => silent > patience,
        };
        is_lost.then_some((node, silent))
    });
    silent.collect()
}

/// Nodes that have had no session with this leader for longer than agents need to connect.
fn unheard(view: &View, absent: &BTreeMap<NodeId, Duration>, now: Duration) -> Vec<NodeId> {
    let patience = heartbeat_period(view);
    absent.iter().filter(|(_, since)| now.saturating_sub(**since) > patience).map(|(node, _)| *node).collect()
}

/// Nodes that are marked as down or unknown although they have a session. This happens if an agent opens a
/// session just before its node is marked: the agent finds the node ready and writes nothing, so the node
/// would stay down. When the agent connects again, the node becomes ready. Recent marks are skipped, so that
/// the session of a node that has just left has time to end.
fn mistaken(view: &View, sessions: &Sessions, now: Timestamp, uptime: Duration) -> Vec<NodeId> {
    let settled = heartbeat_period(view);
    let down = view.nodes().filter(|node| matches!(node.status.state, NodeState::Down | NodeState::Unknown));
    let mistaken = down
        .filter(|node| node.status.since.wait_end(settled, now).is_none())
        .filter(|node| sessions.last_seen(node.id).is_some() && !sessions.is_leaving(node.id))
        .filter(|node| !sessions.is_opening(node.id, uptime))
        .map(|node| node.id);
    mistaken.collect()
}

async fn mark_down(
    env: &Env,
    writer: &StoreWriter,
    node: NodeId,
    silent: Duration,
) -> Result<(), WriteError> {
    let now = env.now();
    tracing::warn!(%node, silent_ms = silent.as_millis(), "node is down");
    writer
        .change(|view| {
            let known = view.node(node).filter(|known| known.may_be_there());
            let changes = known.map(|known| {
                let message = "heartbeat failure: the node's agent does not answer".to_owned();
                let status =
                    NodeStatus { state: NodeState::Down, message, since: now, ..known.status.clone() };
                Change::Update(Node { status, ..Node::clone(known) }.into())
            });
            Ok((Transaction { changes: changes.into_iter().collect() }, ()))
        })
        .await
}

/// Marks those of the nodes as unknown that count as ready but have no session.
async fn mark_unknown(env: &Env, writer: &StoreWriter, sessions: &Sessions, nodes: &[NodeId]) {
    let now = env.now();
    for part in nodes.chunks(MARKED_AT_ONCE) {
        let marked = writer.change(|view| {
            let ready = part.iter().filter_map(|node| view.node(*node)).filter(|node| {
                node.status.state == NodeState::Ready && sessions.last_seen(node.id).is_none()
            });
            let changes = ready.map(|known| {
                let message = "the node has not connected to the current leader yet".to_owned();
                let (state, since) = (NodeState::Unknown, now);
                let status = NodeStatus { state, message, since, ..known.status.clone() };
                Change::Update(Node { status, ..Node::clone(known) }.into())
            });
            Ok::<_, WriteError>((Transaction { changes: changes.collect() }, ()))
        });
        let marked = match marked.await {
            Ok(()) => mark_connected(writer, sessions, part, now).await,
            failed => failed,
        };
        if let Err(error) = marked {
            tracing::warn!(%error, "nodes that have not connected to this leader yet could not be marked as unknown");
        }
    }
}

/// Marks as ready what has connected while it was marked as unknown: its agent found it ready and wrote
/// nothing.
async fn mark_connected(
    writer: &StoreWriter,
    sessions: &Sessions,
    nodes: &[NodeId],
    now: Timestamp,
) -> Result<(), WriteError> {
    let connected = |view: &View| {
        let known = nodes
            .iter()
            .filter_map(|node| view.node(*node))
            .filter(|node| node.status.state == NodeState::Unknown && sessions.last_seen(node.id).is_some())
            .filter(|node| !sessions.is_leaving(node.id));
        let ready = known.map(|known| {
            let (state, message) = (NodeState::Ready, String::new());
            let status = NodeStatus { state, message, since: now, ..known.status.clone() };
            Change::Update(Node { status, ..Node::clone(known) }.into())
        });
        ready.collect::<Vec<_>>()
    };
    if connected(&writer.view()).is_empty() {
        return Ok(());
    }
    writer.change(|view| Ok((Transaction { changes: connected(view) }, ()))).await
}

#[cfg(test)]
mod tests {
    use skep_model::{SessionId, deadlines};

    use super::*;
    use crate::dispatcher::dispatcher_test::{env, writer};

    #[tokio::test]
    async fn a_session_is_not_closed_while_its_node_is_written_as_ready() {
        let (env, sessions, node) = (env(), Sessions::default(), NodeId::new(1));
        let view = writer(&env).await.view();
        sessions.open(node, SessionId::new(1), Duration::ZERO, false);
        assert_eq!(mistaken(&view, &sessions, env.now(), Duration::ZERO), []);
        assert_eq!(mistaken(&view, &sessions, env.now(), deadlines::SESSION_OPENED), [node]);
        sessions.table_sent(node, 1, 1);
        assert_eq!(mistaken(&view, &sessions, env.now(), Duration::ZERO), [node]);
    }
}
