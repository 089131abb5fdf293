//! The tree used to spread tasks: branches for label values, nested by preference, with the nodes as leaves.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BinaryHeap};

use skep_model::NodeProperty;

use super::node_set::NodeInfo;

/// The rank of a node; smaller is better. The fields are compared in this order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Rank {
    /// Recent failures of the service's tasks there, if there are many.
    pub(super) failures: u32,
    /// Number of the service's tasks that will stay there.
    pub(super) service_tasks: u32,
    pub(super) all_tasks: u32,
    /// The node's position in the list.
    pub(super) position: usize,
}

/// A node to be placed in the tree.
#[derive(Clone, Copy, Debug)]
pub(super) struct Leaf {
    pub(super) rank: Rank,
    /// Whether the node may get tasks. If not, its existing tasks still count.
    pub(super) open: bool,
}

/// A branch of the tree.
#[derive(Debug)]
pub(super) struct Branch {
    /// Number of the service's tasks in this branch.
    tasks: u32,
    inner: Inner,
}

#[derive(Debug)]
enum Inner {
    /// The nodes that may get tasks, best first.
    Nodes(BinaryHeap<Reverse<Rank>>),
    /// The inner branches, and their order by number of tasks, fewest first.
    Branches(Vec<Branch>, BinaryHeap<Reverse<(u32, usize)>>),
}

impl Branch {
    /// Builds the tree for these labels, outermost first. Nodes without a label form the branch with the
    /// empty value.
    pub(super) fn new(nodes: &[NodeInfo<'_>], leaves: Vec<Leaf>, spread: &[NodeProperty]) -> Self {
        let tasks = leaves.iter().map(|leaf| leaf.rank.service_tasks).sum();
        let Some((label, inner)) = spread.split_first() else {
            let open = leaves.iter().filter(|leaf| leaf.open).map(|leaf| Reverse(leaf.rank));
            return Self { tasks, inner: Inner::Nodes(open.collect()) };
        };
        let mut values: BTreeMap<&str, Vec<Leaf>> = BTreeMap::new();
        for leaf in leaves {
            let value =
                nodes.get(leaf.rank.position).and_then(|info| label.label(info.node)).unwrap_or_default();
            values.entry(value).or_default().push(leaf);
        }
        let branches: Vec<Self> =
            values.into_values().map(|leaves| Self::new(nodes, leaves, inner)).collect();
        let order = branches.iter().enumerate().map(|(index, branch)| Reverse((branch.tasks, index)));
        let order = order.collect();
        Self { tasks, inner: Inner::Branches(branches, order) }
    }

    /// Takes the best node that has room and adds one task to its count; none if the branch is full. Full
    /// nodes are removed from the tree, because nothing becomes free within a plan.
    pub(super) fn take(&mut self, has_room: &mut impl FnMut(Rank) -> bool) -> Option<usize> {
        let found = match &mut self.inner {
            Inner::Nodes(nodes) => take_node(nodes, has_room),
            Inner::Branches(branches, order) => take_branch(branches, order, has_room),
        }?;
        self.tasks += 1;
        Some(found)
    }

    /// The nodes in their current order, best first, starting with the branch that has the fewest tasks.
    pub(super) fn order(self) -> Vec<usize> {
        match self.inner {
            Inner::Nodes(nodes) => {
                nodes.into_sorted_vec().into_iter().rev().map(|Reverse(rank)| rank.position).collect()
            }
            Inner::Branches(mut branches, _) => {
                branches.sort_by_key(|branch| branch.tasks);
                branches.into_iter().flat_map(Self::order).collect()
            }
        }
    }
}

fn take_node(
    nodes: &mut BinaryHeap<Reverse<Rank>>,
    has_room: &mut impl FnMut(Rank) -> bool,
) -> Option<usize> {
    while let Some(Reverse(rank)) = nodes.pop() {
        if has_room(rank) {
            nodes.push(Reverse(Rank {
                service_tasks: rank.service_tasks + 1,
                all_tasks: rank.all_tasks + 1,
                ..rank
            }));
            return Some(rank.position);
        }
    }
    None
}

fn take_branch(
    branches: &mut [Branch],
    order: &mut BinaryHeap<Reverse<(u32, usize)>>,
    has_room: &mut impl FnMut(Rank) -> bool,
) -> Option<usize> {
    while let Some(Reverse((_, index))) = order.pop() {
        let branch = branches.get_mut(index)?;
        if let Some(found) = branch.take(has_room) {
            order.push(Reverse((branch.tasks, index)));
            return Some(found);
        }
    }
    None
}
