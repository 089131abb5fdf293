//! Checks whether a task could run on some node if other tasks made room for it.

use skep_model::{Service, Task, Timestamp};
use skep_store::View;

use super::dependencies;
use super::generic::FreeGenericResources;
use super::group::Group;
use super::node_set::{Counted, NodeSet};
use super::round::volumes_of;

/// The nodes that could run tasks with the service's current spec if nothing else ran there. If there is
/// none, stopping the old task would only interrupt the service.
#[derive(Debug)]
pub(crate) struct SuitableNodes<'v> {
    nodes: NodeSet<'v>,
    group: Group,
    now: Timestamp,
    /// Whether each node is suitable, by position.
    open: Vec<bool>,
}

impl<'v> SuitableNodes<'v> {
    pub(crate) fn new(view: &'v View, service: &Service, now: Timestamp) -> Self {
        let mut nodes = NodeSet::new(view);
        let group = Group::new(&nodes, service.id, service.spec_version, &service.spec, now);
        let waits = dependencies::unmet(view, service.id, service.spec_version, &service.spec).is_some();
        let fits: Vec<bool> =
            (0..nodes.all.len()).map(|position| group.may_fit(&mut nodes, position)).collect();
        let large = nodes.all.iter().map(|counted| is_large_enough(counted, &group));
        let open = large.zip(fits).map(|(large, fits)| large && fits && !waits).collect();
        Self { nodes, group, now, open }
    }

    /// Whether there is a suitable node for this task. The task need not exist yet.
    pub(crate) fn has_one_for(&self, task: &Task) -> bool {
        let home = || self.group.home(&self.nodes, task, &volumes_of(self.nodes.view, task), self.now);
        let only = task.node.or_else(|| Some(home()?.node));
        let is_open = |position: usize| self.open.get(position).copied().unwrap_or(false);
        match only {
            Some(node) => self.nodes.position(node).is_some_and(is_open),
            None => self.open.contains(&true),
        }
    }
}

/// Whether the node could provide what a task reserves if nothing else ran there.
fn is_large_enough(counted: &Counted<'_>, group: &Group) -> bool {
    let (reserved, has) = (&group.requirements.reserved, &counted.node.description);
    let stock = FreeGenericResources::whole(counted.node);
    reserved.nano_cpus <= has.nano_cpus
        && reserved.memory_bytes <= has.memory_bytes
        && reserved.generic.iter().all(|asked| asked.count <= stock.free(&asked.kind))
}
