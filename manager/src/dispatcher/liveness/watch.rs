//! Looks at the sessions again and again, and writes the states of nodes.

use std::sync::Arc;
use std::time::Duration;

use skep_model::{Change, Node, NodeId, NodeMessage, NodeState, NodeStatus, Transaction};
use skep_runtime::Env;
use skep_store::{StoreWriter, View, WriteError};

use super::judge::{Evidence, LivenessState, Verdict, heartbeat_period, judge};
use super::leases::{Leases, waits_for_lease};
use crate::dispatcher::Dispatcher;
use crate::dispatcher::admission::Admission;
use crate::dispatcher::session::Sessions;

/// A leader whose process is younger than this has just started.
const JUST_STARTED: Duration = Duration::from_secs(60);
/// Maximum number of nodes that are marked in one write.
const MARKED_AT_ONCE: usize = 200;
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
        let expected = self.writer.view().nodes().filter(|node| node.may_be_up()).count();
        let end = env.uptime() + RETURN_EACH.saturating_mul(u32::try_from(expected).unwrap_or(u32::MAX));
        async move {
            while sessions.begun() + MISSING_FEW < expected && env.uptime() < end {
                env.sleep(RETURN_LOOK).await;
            }
        }
    }
}

/// Keeps the states of nodes in line with their sessions. `own` is this manager's Raft id. Runs until it is dropped.
pub(in crate::dispatcher) async fn watch(
    env: Env,
    writer: StoreWriter,
    sessions: Arc<Sessions>,
    admission: Admission,
    own: u64,
) {
    let (mut memory, mut slept, mut just_started) =
        (LivenessState::default(), Duration::ZERO, env.uptime() < JUST_STARTED);
    let mut leases = Leases::default();
    loop {
        let (view, now) = (writer.view(), env.uptime());
        let evidence = Evidence {
            now,
            clock: env.now(),
            slept,
            sessions: sessions.heard(now),
            unanswered: sessions.unanswered(),
            queue_is_full: admission.is_full(),
            just_started: std::mem::take(&mut just_started),
            own: view.member(own).map(|node| node.id),
        };
        let (period, verdicts);
        (period, (memory, verdicts)) = (heartbeat_period(&view), judge(&view, &evidence, &memory));
        let expired = leases.look(&view, &evidence);
        drop((view, evidence));
        if let Err(error) = expire(&writer, &sessions, &expired, now).await {
            tracing::warn!(%error, "the end of leases could not be written");
        }
        let mut has_unknown = false;
        for part in verdicts.chunks(MARKED_AT_ONCE) {
            match carry_out(&env, &writer, &sessions, part, (now, &memory)).await {
                Ok(()) => has_unknown |= part.iter().any(|it| it.1 == Verdict::Is(NodeState::Unknown)),
                Err(error) => tracing::warn!(%error, "the states of nodes could not be written"),
            }
        }
        // The sessions that were just closed must not pass for answered.
        memory.unanswered = sessions.unanswered();
        let before = env.uptime();
        // Some of the nodes that were just marked as unknown may have connected meanwhile.
        env.sleep(if has_unknown { RETURN_LOOK } else { period / 2 }).await;
        slept = env.uptime() - before;
    }
}

/// Writes that the leases of these nodes are over, as far as they have not been heard since the look at `looked`.
async fn expire(
    writer: &StoreWriter,
    sessions: &Sessions,
    nodes: &[NodeId],
    looked: Duration,
) -> Result<(), WriteError> {
    if nodes.is_empty() {
        return Ok(());
    }
    let marked = |view: &View, id: &NodeId| {
        let is_silent = sessions.last_seen(*id).is_none_or(|seen| seen < looked);
        let known = view.node(*id).filter(|node| is_silent && waits_for_lease(view, node))?;
        let status = NodeStatus { lease_expired: true, ..known.status.clone() };
        Some(Change::Update(Node { status, ..Node::clone(known) }.into()))
    };
    let changes = |view: &View| nodes.iter().take(MARKED_AT_ONCE).filter_map(|id| marked(view, id)).collect();
    writer.change(|view| Ok((Transaction { changes: changes(view) }, ()))).await
}

/// Carries out the verdicts of the look at `looked`, as far as the nodes have not been heard since.
async fn carry_out(
    env: &Env,
    writer: &StoreWriter,
    sessions: &Sessions,
    verdicts: &[(NodeId, Verdict)],
    (looked, memory): (Duration, &LivenessState),
) -> Result<(), WriteError> {
    for &(node, verdict) in verdicts {
        let is_silent = sessions.last_seen(node).is_none_or(|seen| seen < looked);
        match verdict {
            Verdict::Is(NodeState::Down) if is_silent => tracing::warn!(%node, "node is down"),
            Verdict::Reconnect => {
                tracing::info!(%node, "the node is marked as down but has a session; closing it")
            }
            Verdict::Is(_) => continue,
        }
        sessions.close(node);
    }
    let since = env.now();
    let marked = |view: &View, &(node, verdict): &(NodeId, Verdict)| {
        let (known, Verdict::Is(state)) = (view.node(node)?, verdict) else { return None };
        let has_session = sessions.last_seen(node).is_some();
        let message = match (known.status.state, state, has_session) {
            _ if memory.has_new_notice(known) => return None,
            (NodeState::Ready | NodeState::Unknown, NodeState::Down, false) => NodeMessage::Silent,
            (NodeState::Ready, NodeState::Unknown, false) => NodeMessage::NotConnected,
            (NodeState::Unknown, NodeState::Ready, true) => NodeMessage::None,
            _ => return None,
        };
        let status = NodeStatus { state, message, since, ..known.status.clone() };
        Some(Change::Update(Node { status, ..Node::clone(known) }.into()))
    };
    let changes = |view: &View| verdicts.iter().filter_map(|verdict| marked(view, verdict)).collect();
    writer.change(|view| Ok((Transaction { changes: changes(view) }, ()))).await
}
