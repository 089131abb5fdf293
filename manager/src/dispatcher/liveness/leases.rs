//! Decides when the tasks with a lease on a node that is down have surely ended.
//!
//! The leader counts on its own uptime, from the first look at which it saw the node down or restarting, or from the node's
//! last sign of life. So neither a clock that is set nor a change of leader can shorten the wait.

use std::collections::BTreeMap;
use std::time::Duration;

use skep_model::{Node, NodeId, NodeMessage, NodeState, Timestamp, deadlines};
use skep_store::View;

use super::judge::Evidence;

/// Since when each node that matters has been silent.
#[derive(Debug, Default)]
pub(super) struct Leases(BTreeMap<NodeId, SilentNode>);

#[derive(Debug)]
struct SilentNode {
    /// The leader's uptime at which it began.
    since: Duration,
    /// The time of the node's status at the last look.
    status_at: Timestamp,
    restarting: bool,
}

impl SilentNode {
    /// A node that came and went between two looks has a new status. But one that is down for its silence has not been back.
    fn continues(&self, node: &Node) -> bool {
        self.status_at == node.status.since || (self.restarting && node.status.message == NodeMessage::Silent)
    }
}

impl Leases {
    /// Returns the nodes whose leases are now over.
    pub(super) fn look(&mut self, view: &View, evidence: &Evidence) -> Vec<NodeId> {
        let away = view.nodes().filter(|node| node.is_restarting() || waits_for_lease(view, node));
        let silence = |node: &Node| {
            let known = self.0.get(&node.id).filter(|known| known.continues(node));
            let heard = evidence.sessions.get(&node.id).map(|heard| heard.at).unwrap_or_default();
            let since = known.map_or(evidence.now, |known| known.since).max(heard);
            SilentNode { since, status_at: node.status.since, restarting: node.is_restarting() }
        };
        self.0 = away.map(|node| (node.id, silence(node))).collect();
        let over = self.0.iter().filter(|(_, silence)| {
            !silence.restarting && evidence.now.saturating_sub(silence.since) > deadlines::TASK_LEASE_OVER
        });
        over.map(|(node, _)| *node).collect()
    }
}

/// Whether the node is down, and anything depends on the end of its lease.
pub(super) fn waits_for_lease(view: &View, node: &Node) -> bool {
    let is_leased =
        |task: &std::sync::Arc<skep_model::Task>| view.task_spec(task).is_some_and(|spec| spec.is_leased());
    let has_group = || view.volume_groups().any(|group| group.node == node.id);
    node.status.state == NodeState::Down
        && !node.status.lease_expired
        && (has_group() || view.node_tasks(node.id).any(is_leased))
}

#[cfg(test)]
mod tests {
    use skep_model::{Change, Transaction, VolumeGroup, VolumeGroupId};
    use skep_store::Store;

    use super::super::judge::SessionActivity;
    use super::*;

    #[test]
    fn a_lease_is_over_after_this_leader_has_heard_nothing_for_long_enough() {
        let (store, id) = (Store::default(), NodeId::new(2));
        let down = super::super::judge_test::swarm(NodeState::Down)
            .nodes()
            .map(|it| Node::clone(it).into())
            .collect::<Vec<_>>();
        let group = VolumeGroup::new(VolumeGroupId::new(1), id, String::new()).into();
        let changes = down.into_iter().chain([group]).map(Change::Create).collect();
        store.apply(1, Timestamp::NEVER, Transaction { changes }).unwrap();
        // The second of this leader's uptime at which it first says so, if it began to lead at second 100.
        let first_over = |heard_until: u64| {
            let mut leases = Leases::default();
            (100..200).find_map(|second: u64| {
                let heard = SessionActivity {
                    at: Duration::from_secs(second.min(heard_until)),
                    ..SessionActivity::default()
                };
                let evidence = Evidence {
                    now: Duration::from_secs(second),
                    sessions: [(id, heard)].into(),
                    ..Evidence::default()
                };
                Some((second, leases.look(&store.view(), &evidence))).filter(|over| !over.1.is_empty())
            })
        };
        assert_eq!((first_over(0), first_over(130)), (Some((125, vec![id])), Some((155, vec![id]))));
    }
}
