//! The tree used to spread tasks: branches for label values, nested by preference, with the nodes as leaves.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BinaryHeap};

use skep_model::NodeProperty;

use super::node_set::NodeInfo;

/// The rank of a node; smaller is better. Compares recent failures (if there are many), tasks of the service,
/// all tasks, and the node's position in the list.
pub(super) type Rank = (u32, u32, u32, usize);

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
        let tasks = leaves.iter().map(|leaf| leaf.rank.1).sum();
        let Some((label, inner)) = spread.split_first() else {
            let open = leaves.iter().filter(|leaf| leaf.open).map(|leaf| Reverse(leaf.rank));
            return Self { tasks, inner: Inner::Nodes(open.collect()) };
        };
        let mut values: BTreeMap<&str, Vec<Leaf>> = BTreeMap::new();
        for leaf in leaves {
            let value =
                nodes.get(leaf.rank.3).and_then(|counted| label.label(counted.node)).unwrap_or_default();
            values.entry(value).or_default().push(leaf);
        }
        let branches: Vec<Self> = values.into_values().map(|each| Self::new(nodes, each, inner)).collect();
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
                nodes.into_sorted_vec().into_iter().rev().map(|Reverse(rank)| rank.3).collect()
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
            let (failures, active, tasks, position) = rank;
            nodes.push(Reverse((failures, active + 1, tasks + 1, position)));
            return Some(position);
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
