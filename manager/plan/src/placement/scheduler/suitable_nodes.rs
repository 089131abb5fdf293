//! Checks whether a task could run on some node if other tasks made room for it.

use skep_model::{NodeId, ServiceId, ServiceSpec, Task, Timestamp};
use skep_store::View;

use super::binding::BoundSlot;
use super::dependencies;
use super::generic::FreeGenericResources;
use super::group::Group;
use super::node_set::{NodeInfo, NodeSet};

/// The nodes that could run tasks of a spec if nothing else ran there. If there is
/// none, stopping the old task would only interrupt the service.
#[derive(Debug)]
pub(crate) struct SuitableNodes<'v> {
    nodes: NodeSet<'v>,
    group: Group,
    /// Whether each node is suitable, by position.
    open: Vec<bool>,
}

impl<'v> SuitableNodes<'v> {
    pub(crate) fn new(
        view: &'v View,
        service: ServiceId,
        version: u64,
        spec: &ServiceSpec,
        now: Timestamp,
    ) -> Self {
        let mut nodes = NodeSet::new(view);
        let group = Group::new(&nodes, service, version, spec, now);
        let waits = dependencies::unmet_dependency(view, service, version, spec).is_some();
        let fits: Vec<bool> =
            (0..nodes.all.len()).map(|position| group.may_fit(&mut nodes, position)).collect();
        let large = nodes.all.iter().map(|info| is_large_enough(info, &group));
        let open = large.zip(fits).map(|(large, fits)| large && fits && !waits).collect();
        Self { nodes, group, open }
    }

    /// Whether there are such nodes, but other tasks leave no room on them.
    pub(crate) fn are_full(&mut self) -> bool {
        let mut open = self.open.iter().enumerate().filter(|(_, is_open)| **is_open).peekable();
        open.peek().is_some()
            && open.all(|(position, _)| self.group.refusal(&mut self.nodes, position).is_some())
    }

    /// Whether this node is one of them, and other tasks leave room on it.
    pub(crate) fn has_room_on(&mut self, node: NodeId) -> bool {
        let Some(position) = self.nodes.position(node) else { return false };
        self.open.get(position) == Some(&true) && self.group.refusal(&mut self.nodes, position).is_none()
    }

    /// Whether there is a suitable node for this task. The task need not exist yet.
    pub(crate) fn has_one_for(&self, task: &Task) -> bool {
        let view = self.nodes.view;
        let Ok(home) = BoundSlot::of(view, task).map_or(Ok(None), |bound| bound.home(view)) else {
            return false;
        };
        let only = task.node.or(home.map(|home| home.0));
        let is_open = |position: usize| self.open.get(position).copied().unwrap_or(false);
        match only {
            Some(node) => self.nodes.position(node).is_some_and(is_open),
            None => self.open.contains(&true),
        }
    }
}

/// Whether the node could provide what a task reserves if nothing else ran there.
pub(super) fn is_large_enough(info: &NodeInfo<'_>, group: &Group) -> bool {
    let reserved = &group.requirements.reserved;
    let has = &info.node.description;
    let stock = FreeGenericResources::whole(info.node);
    reserved.nano_cpus <= has.nano_cpus
        && reserved.memory_bytes <= has.memory_bytes
        && reserved.generic.iter().all(|asked| asked.count <= stock.free(&asked.kind))
}
