//! Decides when the tasks with a lease on a node that is down have surely ended.
//!
//! The leader counts on its own uptime, from the first look at which it saw the node down or from the node's last sign of
//! life. So neither a clock that is set nor a change of leader can shorten the wait.

use std::collections::BTreeMap;
use std::time::Duration;

use skep_model::{Node, NodeId, NodeState, deadlines};
use skep_store::View;

use super::judge::Evidence;

/// Since when each node that matters has been silent.
#[derive(Debug, Default)]
pub(super) struct Leases(BTreeMap<NodeId, (skep_model::Timestamp, Duration)>);

impl Leases {
    /// Returns the nodes whose leases are now over.
    pub(super) fn look(&mut self, view: &View, evidence: &Evidence) -> Vec<NodeId> {
        let down = view.nodes().filter(|node| waits_for_lease(view, node));
        let silent_since = |node: &Node| {
            // A node that came back and went down again between two looks has a new status.
            let known = self.0.get(&node.id).filter(|known| known.0 == node.status.since);
            let heard = evidence.sessions.get(&node.id).map(|heard| heard.at).unwrap_or_default();
            (node.status.since, known.map_or(evidence.now, |known| known.1).max(heard))
        };
        self.0 = down.map(|node| (node.id, silent_since(node))).collect();
        let over = self
            .0
            .iter()
            .filter(|(_, since)| evidence.now.saturating_sub(since.1) > deadlines::TASK_LEASE_OVER);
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
    use skep_model::{Change, Timestamp, Transaction, VolumeGroup, VolumeGroupId};
    use skep_store::Store;

    use super::super::judge::Heard;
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
                let heard = Heard { at: Duration::from_secs(second.min(heard_until)), ..Heard::default() };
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
