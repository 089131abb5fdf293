//! Queries for nodes in a view.

use std::sync::Arc;

use skep_model::{Kind, Node, NodeId, ObjectKey, Subnet};

use crate::reads::View;
use crate::visits::visit;

impl View {
    /// One node.
    pub fn node(&self, id: NodeId) -> Option<&Arc<Node>> {
        visit(self.reading_one(ObjectKey::Node(id)).nodes.get(&id))
    }

    /// All nodes, by id.
    pub fn nodes(&self) -> impl Iterator<Item = &Arc<Node>> {
        self.reading(&[Kind::Node]).nodes.values().map(visit)
    }

    /// Number of nodes.
    pub fn node_count(&self) -> usize {
        self.reading(&[Kind::Node]).nodes.len()
    }

    /// All nodes by id, each with the number of tasks that use it ([`Self::active_on_node`]).
    pub fn nodes_with_load(&self) -> impl Iterator<Item = (NodeId, &Arc<Node>, u32)> {
        let mut loads = self.reading(&[Kind::Task]).indexes.tasks.node_active.iter().peekable();
        self.reading(&[Kind::Node]).nodes.iter().map(move |(id, node)| {
            while loads.next_if(|load| load.0 < id).is_some() {}
            (*id, visit(node), loads.next_if(|load| load.0 == id).map_or(0, |load| *load.1))
        })
    }

    /// The nodes that are managers, by id.
    pub fn managers(&self) -> impl Iterator<Item = &Arc<Node>> {
        self.reading(&[Kind::Node]).indexes.nodes.managers.iter().filter_map(|id| self.node(*id))
    }

    pub fn manager_addresses(&self) -> Vec<String> {
        self.managers().filter_map(|node| Some(node.manager.as_ref()?.address.clone())).collect()
    }

    /// The manager with this Raft id.
    pub fn member(&self, raft_id: u64) -> Option<&Arc<Node>> {
        self.managers().find(|node| node.is_member(raft_id))
    }

    /// The node whose key has this digest.
    pub fn node_with_key(&self, digest: &str) -> Option<&Arc<Node>> {
        match self.named(Kind::Node, digest)? {
            ObjectKey::Node(id) => self.node(id),
            _ => None,
        }
    }

    /// The nodes with this number in the tunnel, by id. Those that have none yet have 0.
    pub fn nodes_numbered(&self, number: u16) -> impl Iterator<Item = &Arc<Node>> {
        let all = self.reading(&[Kind::Node]).indexes.nodes.numbers.range((number, NodeId::new(0))..);
        all.take_while(move |entry| entry.0 == number).filter_map(|entry| self.node(entry.1))
    }

    /// The addresses and routes of nodes that share an address with the subnet: first those that contain it,
    /// then those inside it. The cost does not grow with the number of nodes.
    pub fn host_ranges_in(&self, subnet: Subnet) -> impl Iterator<Item = Subnet> + '_ {
        let (all, subnet) = (&self.reading(&[Kind::Node]).indexes.nodes.ranges, subnet.widened(32));
        let inside = all.range(subnet..=Subnet::single(subnet.last())).map(|(range, _)| *range);
        let mut below = subnet;
        let around = std::iter::from_fn(move || {
            let mut before = *all.range(..below).next_back()?.0;
            // A range that is sorted earlier and contains the subnet also contains the one that was found.
            while !before.contains(subnet.address) {
                let common = (before.address.to_bits() ^ subnet.address.to_bits()).leading_zeros();
                before = *all.get_prev(&subnet.widened(u8::try_from(common).ok()?))?.0;
            }
            below = before;
            Some(before)
        });
        around.chain(inside)
    }

    /// The nodes that are connected and keep their tasks, but get no new ones: they are paused, or cannot write.
    pub fn passed_over_nodes(&self) -> impl Iterator<Item = NodeId> + '_ {
        self.reading(&[Kind::Node]).indexes.nodes.passed_over.iter().copied().map(visit)
    }

    /// The nodes that are down, drained or removed, and still have tasks in any state.
    pub fn emptied_nodes(&self) -> impl Iterator<Item = NodeId> + '_ {
        self.reading(&[Kind::Node, Kind::Task]).indexes.nodes.emptied.iter().copied().map(visit)
    }
}
