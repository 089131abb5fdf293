//! Indexes of nodes, so that no commit has to walk all of them.

use std::sync::Arc;

use imbl::{OrdMap, OrdSet};
use skep_model::{Availability, Node, NodeId, NodeState, Subnet, TaskId};

use crate::index::{recount, rekey};
use crate::task_index::TaskIndexes;

/// Finds nodes by what they are.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct NodeIndexes {
    pub(crate) managers: OrdSet<NodeId>,
    /// All nodes by their number in the tunnel. Those without one have 0.
    pub(crate) numbers: OrdSet<(u16, NodeId)>,
    /// All nodes by the digest of their key.
    pub(crate) keys: OrdSet<(Arc<str>, NodeId)>,
    /// Nodes that are down, drained or removed, and still have tasks in any state.
    pub(crate) emptied: OrdSet<NodeId>,
    /// Nodes that are connected and keep their tasks, but get no new ones.
    pub(crate) passed_over: OrdSet<NodeId>,
    /// The addresses and routes of all nodes, and how often each is listed.
    pub(crate) ranges: OrdMap<Subnet, u32>,
    /// Nodes that keep their tasks.
    keeping: OrdSet<NodeId>,
}

impl NodeIndexes {
    /// Updates the indexes after a change of one node.
    pub(crate) fn change(&mut self, both: [Option<&Node>; 2], tasks: &TaskIndexes) {
        let Some(id) = both[0].or(both[1]).map(|node| node.id) else { return };
        let [old, new] = both.map(|node| node?.manager.as_ref().map(|_| id));
        rekey(&mut self.managers, old, new);
        let [old, new] = both.map(|node| Some((node?.number, id)));
        rekey(&mut self.numbers, old, new);
        let [old, new] = both.map(|node| Some((node?.key_digest.as_str().into(), id)));
        rekey(&mut self.keys, old, new);
        let [old, new] = both.map(|node| node?.keeps_tasks().then_some(id));
        rekey(&mut self.keeping, old, new);
        self.check_emptied(id, tasks);
        let [old, new] = both.map(|node| is_passed_over(node?).then_some(id));
        rekey(&mut self.passed_over, old, new);
        let ranges = |node: Option<&Node>| -> Vec<Subnet> {
            node.into_iter().flat_map(Node::ranges).map(|range| range.widened(32)).collect()
        };
        let [old, new] = both.map(ranges);
        if old != new {
            old.into_iter().for_each(|range| recount(&mut self.ranges, Some(range), None));
            new.into_iter().for_each(|range| recount(&mut self.ranges, None, Some(range)));
        }
    }

    /// Updates `emptied` after the node has changed, or has got or lost a task.
    pub(crate) fn check_emptied(&mut self, id: NodeId, tasks: &TaskIndexes) {
        let has_tasks = || tasks.by_node.get_next(&(id, TaskId::new(0))).is_some_and(|next| next.0 == id);
        let was = self.emptied.contains(&id).then_some(id);
        let is = (!self.keeping.contains(&id) && has_tasks()).then_some(id);
        rekey(&mut self.emptied, was, is);
    }
}

fn is_passed_over(node: &Node) -> bool {
    let is_open = node.spec.availability == Availability::Active && node.description.can_write();
    node.status.state == NodeState::Ready && node.keeps_tasks() && !is_open
}
