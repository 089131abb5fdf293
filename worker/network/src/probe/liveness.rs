//! Finds out within seconds which nodes cannot be reached, without the managers.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::ops::Bound;
use std::time::Duration;

use skep_model::NodeId;

use super::probe_sockets::{ProbePacket, ProbeSockets};
use crate::host::Silence;
use crate::host::tunnel::Number;

/// Time between two rounds while all nodes answer.
const PERIOD: Duration = Duration::from_secs(1);
/// Nodes that are asked in a round, besides the suspected ones. In a larger swarm they take turns.
const ASKED_MAX: usize = 32;
/// Time for the daemon's answer before its kernel is asked too.
const HEAD_START: Duration = Duration::from_millis(100);
const PATIENCE: Duration = Duration::from_millis(600);
/// Missed rounds in a row. They are counted instead of time, so that a stall of this node blames no other.
const UNREACHABLE_AFTER: u32 = 4;
const LOST_AFTER: u32 = 10;
/// A node that has left the table is forgotten after so many.
const FORGOTTEN_AFTER: u32 = 15;

/// Which nodes have missed their last probes.
#[derive(Debug, Default)]
pub(super) struct Liveness {
    misses: BTreeMap<NodeId, u32>,
    /// The last node that had its turn.
    last: Option<NodeId>,
}

impl Liveness {
    /// Asks the nodes whose turn it is. Without sockets or a route, a suspected node counts as silent.
    pub(super) async fn round(
        &mut self,
        sockets: Option<&ProbeSockets>,
        peers: &BTreeMap<NodeId, (Number, Ipv4Addr)>,
        is_all_encrypted: bool,
    ) {
        let mut due = self.due(peers);
        due.retain(|node| sockets.is_some() || self.misses.contains_key(node));
        let asked = due.into_iter().map(async |node| match (sockets, peers.get(&node)) {
            (Some(sockets), Some((number, _))) if is_all_encrypted => {
                (node, answers_encrypted(sockets, *number).await)
            }
            (Some(sockets), Some((number, _))) => (node, answers(sockets, *number).await),
            _ => {
                tokio::time::sleep(HEAD_START + PATIENCE).await;
                (node, false)
            }
        });
        for (node, has_answered) in futures::future::join_all(asked).await {
            self.note(node, has_answered);
        }
        self.misses.retain(|node, misses| *misses < FORGOTTEN_AFTER || peers.contains_key(node));
    }

    /// The time until the next round.
    pub(super) fn pause(&self) -> Duration {
        if self.misses.values().any(|misses| *misses < LOST_AFTER) { Duration::ZERO } else { PERIOD }
    }

    pub(super) fn silent(&self) -> BTreeMap<NodeId, Silence> {
        let silence = |misses| match misses {
            ..UNREACHABLE_AFTER => Silence::Suspected,
            UNREACHABLE_AFTER..LOST_AFTER => Silence::Unreachable,
            _ => Silence::Lost,
        };
        self.misses.iter().map(|(node, misses)| (*node, silence(*misses))).collect()
    }

    fn due<T>(&mut self, peers: &BTreeMap<NodeId, T>) -> Vec<NodeId> {
        let next = peers.range((self.last.map_or(Bound::Unbounded, Bound::Excluded), Bound::Unbounded));
        let in_turn = next.chain(peers).take(ASKED_MAX.min(peers.len()));
        let mut due: Vec<NodeId> = in_turn.map(|(node, _)| *node).collect();
        self.last = due.last().copied();
        due.extend(
            self.misses.iter().filter(|(_, misses)| **misses < FORGOTTEN_AFTER).map(|(node, _)| *node),
        );
        due.extend(self.misses.keys().filter(|node| !peers.contains_key(node)));
        due.sort_unstable();
        due.dedup();
        due
    }

    fn note(&mut self, node: NodeId, has_answered: bool) {
        let misses = self.misses.remove(&node).unwrap_or(0);
        if !has_answered {
            self.misses.insert(node, misses.saturating_add(1));
        }
    }
}

/// Whether a node answers through the tunnel. Its containers work without its daemon, so its kernel's echo will do.
async fn answers(sockets: &ProbeSockets, node: Number) -> bool {
    let small = ProbePacket { size: 128, checked: true };
    if sockets.burst(node, &[small], HEAD_START).await.iter().any(Option::is_some) {
        return true;
    }
    let twice = [small; 2];
    let (daemon, kernel) =
        tokio::join!(sockets.burst(node, &twice, PATIENCE), sockets.echoes(node.hop(), 1, PATIENCE));
    kernel || daemon.iter().any(Option::is_some)
}

/// The same through the encrypted link, where only echoes pass. If its host ignores all echoes, its daemon's answer will do.
async fn answers_encrypted(sockets: &ProbeSockets, node: Number) -> bool {
    if sockets.echoes_encrypted(node, HEAD_START).await {
        return true;
    }
    let twice = [ProbePacket { size: 128, checked: true }; 2];
    let (encrypted, plain, daemon) = tokio::join!(
        sockets.echoes_encrypted(node, PATIENCE),
        sockets.echoes(node.hop(), 2, PATIENCE / 2),
        sockets.burst(node, &twice, PATIENCE)
    );
    encrypted || (!plain && daemon.iter().any(Option::is_some))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_large_swarm_takes_turns_but_a_suspected_node_is_asked_each_time() {
        let peers: BTreeMap<NodeId, ()> = (1..=40).map(|id| (NodeId::new(id), ())).collect();
        let mut liveness = Liveness::default();
        assert_eq!(liveness.due(&peers).len(), ASKED_MAX);
        liveness.note(NodeId::new(30), false);
        let wanted = (1..=24).chain([30]).chain(33..=40).map(NodeId::new);
        assert_eq!(liveness.due(&peers), wanted.collect::<Vec<_>>());
    }

    #[tokio::test(start_paused = true)]
    async fn a_suspected_node_that_managers_take_away_is_lost_and_then_forgotten() {
        let (mut liveness, node) = (Liveness::default(), NodeId::new(1));
        liveness.note(node, false);
        let mut seen = Vec::new();
        for _ in 0..FORGOTTEN_AFTER {
            liveness.round(None, &BTreeMap::new(), false).await;
            seen.push(liveness.silent().remove(&node));
        }
        seen.dedup();
        assert_eq!(seen, [Some(Silence::Suspected), Some(Silence::Unreachable), Some(Silence::Lost), None]);
    }
}
