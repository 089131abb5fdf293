//! The nodes with their load and free resources, as counted during a plan.

use std::sync::Arc;

use skep_model::{GenericResource, Node, NodeId, PortConfig, ServiceId};
use skep_store::View;

use super::generic::FreeGenericResources;
use super::requirements::{Requirements, fixed_ports};

/// One node. Its free resources are computed only when needed, because most nodes are never examined in a
/// plan.
#[derive(Debug)]
pub(crate) struct NodeInfo<'v> {
    /// The node's id, here so that a search does not load each node from memory.
    pub(crate) id: NodeId,
    pub(crate) node: &'v Arc<Node>,
    /// Number of tasks that use the node, including those placed by this plan.
    pub(crate) tasks: u32,
    free: Option<Box<NodeCapacity>>,
    stock: Option<Box<FreeGenericResources>>,
}

/// The free resources of a node.
#[derive(Clone, Debug)]
pub(crate) struct NodeCapacity {
    pub(crate) nano_cpus: u64,
    pub(crate) memory_bytes: u64,
    /// The host-mode ports in use, and the services that use them.
    pub(crate) ports: Vec<(PortConfig, ServiceId)>,
}

/// All nodes, sorted by id. Decisions of the current plan are included immediately.
#[derive(Debug)]
pub(crate) struct NodeSet<'v> {
    pub(crate) view: &'v View,
    pub(crate) all: Vec<NodeInfo<'v>>,
}

impl<'v> NodeSet<'v> {
    pub(crate) fn new(view: &'v View) -> Self {
        let all = view.nodes_with_load().map(|(id, node, tasks)| NodeInfo {
            id,
            node,
            tasks,
            free: None,
            stock: None,
        });
        Self { view, all: all.collect() }
    }

    /// The node's position in the list.
    pub(crate) fn position(&self, node: NodeId) -> Option<usize> {
        self.all.binary_search_by_key(&node, |info| info.id).ok()
    }
}

impl NodeInfo<'_> {
    pub(crate) fn free(&mut self, view: &View) -> &NodeCapacity {
        self.free.get_or_insert_with(|| NodeCapacity::of(view, self.node).into())
    }

    pub(crate) fn stock(&mut self, view: &View) -> &FreeGenericResources {
        self.stock.get_or_insert_with(|| FreeGenericResources::of(view, self.node).into())
    }

    /// Adds a task with these needs, for which there must be room. Returns the generic resources reserved for
    /// it.
    pub(crate) fn take(
        &mut self,
        view: &View,
        service: ServiceId,
        requirements: &Requirements,
    ) -> Box<[GenericResource]> {
        self.tasks += 1;
        if !requirements.takes() {
            return Box::default();
        }
        let free = self.free.get_or_insert_with(|| NodeCapacity::of(view, self.node).into());
        free.nano_cpus = free.nano_cpus.saturating_sub(requirements.reserved.nano_cpus);
        free.memory_bytes = free.memory_bytes.saturating_sub(requirements.reserved.memory_bytes);
        free.ports.extend(requirements.ports.iter().map(|port| (*port, service)));
        if requirements.reserved.generic.is_empty() {
            return Box::default();
        }
        self.stock
            .get_or_insert_with(|| FreeGenericResources::of(view, self.node).into())
            .claim(&requirements.reserved.generic)
    }
}

impl NodeCapacity {
    fn of(view: &View, node: &Node) -> Self {
        let description = &node.description;
        let nano_cpus = description.nano_cpus;
        let memory_bytes = description.memory_bytes;
        let mut free = Self { nano_cpus, memory_bytes, ports: Vec::new() };
        for (service, version, count) in view.specs_on_node(node.id) {
            let Some(release) = view.release(service, version) else { continue };
            let reserved = &release.spec.task.resources.reservations;
            let count = u64::from(count);
            free.nano_cpus = free.nano_cpus.saturating_sub(reserved.nano_cpus.saturating_mul(count));
            free.memory_bytes = free.memory_bytes.saturating_sub(reserved.memory_bytes.saturating_mul(count));
            free.ports.extend(fixed_ports(&release.spec).map(|port| (*port, service)));
        }
        free
    }
}
