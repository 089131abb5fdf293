//! The waiting tasks of one service and spec, which the scheduler treats alike.

use std::sync::Arc;

use skep_model::{GenericResource, NodeId, ServiceId, ServiceSpec, Task, TaskError, Timestamp, limits};
use skep_store::View;

use super::branch::{Branch, Leaf, Rank};
use super::filter::Candidate;
use super::node_set::NodeSet;
use super::refusal::Refusal;
use super::refusals::Refusals;
use super::requirements::Requirements;
use super::volumes::NodesWithVolume;

/// What the scheduler knows about the tasks of one service and spec.
#[derive(Debug)]
pub(crate) struct Group {
    service: ServiceId,
    pub(crate) requirements: Requirements,
    /// The state of each node, by position.
    pub(crate) node_loads: Vec<NodeLoad>,
    pub(super) with_copy: NodesWithVolume,
    /// The tree of nodes; none until a task without a fixed node needs it.
    tree: Option<Branch>,
    /// Why no node is left for tasks that may run anywhere; none while there may be one.
    refused: Option<TaskError>,
    /// Why none of the tasks can start, regardless of the nodes.
    blocked: Option<TaskError>,
}

/// The state of one node with regard to these tasks.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct NodeLoad {
    /// Number of the service's tasks that use the node.
    pub(crate) active: u32,
    /// How many of them are stopping or being replaced. They take room, but do not count in spreading: otherwise an update would
    /// keep the new tasks away from the nodes that it is about to empty.
    outgoing: u32,
    /// Number of recent failures of tasks with this spec on the node.
    pub(crate) failures: u32,
}

/// The node chosen for a task, and the generic resources reserved there.
pub(crate) type Chosen = (NodeId, Box<[GenericResource]>);

impl Group {
    pub(crate) fn new(
        nodes: &NodeSet<'_>,
        service: ServiceId,
        spec_version: u64,
        spec: &ServiceSpec,
        now: Timestamp,
    ) -> Self {
        let node_loads = node_loads(nodes, service, spec_version, now);
        let requirements = Requirements::of(service, spec);
        Self {
            service,
            requirements,
            node_loads,
            with_copy: NodesWithVolume::default(),
            tree: None,
            refused: None,
            blocked: None,
        }
    }

    /// Why no further task without a fixed node can be placed; none while this is not known.
    pub(crate) fn refused(&self) -> Option<&TaskError> {
        self.refused.as_ref()
    }

    /// Why no further task can start, regardless of the nodes; none while some may.
    pub(super) fn blocked(&self) -> Option<&TaskError> {
        self.blocked.as_ref()
    }

    /// Records that no further task can start, for this reason.
    pub(super) fn block(&mut self, error: TaskError) {
        self.blocked = Some(error);
    }

    /// Checks the only node on which a task may run, and returns its position.
    pub(crate) fn check(&mut self, nodes: &mut NodeSet<'_>, node: NodeId) -> Result<usize, TaskError> {
        let Some(position) = nodes.position(node) else { return Err(Refusals::default().into()) };
        // The previous task may still be there while it shuts down, so do not count it.
        if let Some(node_load) = self.node_loads.get_mut(position) {
            node_load.forget_tasks();
        }
        match self.refusal(nodes, position) {
            None => Ok(position),
            Some(refusal) => {
                let mut refusals = Refusals::default();
                refusals.add(hostname(nodes, position), &refusal);
                Err(refusals.into())
            }
        }
    }

    /// Returns the position of the best node for one more task.
    pub(crate) fn choose(&mut self, nodes: &mut NodeSet<'_>) -> Result<usize, TaskError> {
        let mut tree = self.tree.take().unwrap_or_else(|| self.tree(nodes));
        let view = nodes.view;
        let requirements = &self.requirements;
        let mut has_room = |Rank { service_tasks, position, .. }| {
            let active = service_tasks + self.node_loads.get(position).map_or(0, |load| load.outgoing);
            let info = nodes.all.get_mut(position);
            info.is_some_and(|info| Candidate { view, info, requirements, active }.has_room())
        };
        let found = tree.take(&mut has_room);
        self.tree = Some(tree);
        found.ok_or_else(|| {
            let error = TaskError::from(self.refusals(nodes));
            self.refused = Some(error.clone());
            error
        })
    }

    /// Notes that a task goes to a node that the tree did not choose.
    pub(super) fn forget_tree(&mut self) {
        self.tree = None;
    }

    /// Builds the tree of nodes from their current state.
    pub(super) fn tree(&self, nodes: &mut NodeSet<'_>) -> Branch {
        let view = nodes.view;
        let requirements = &self.requirements;
        let all = nodes.all.iter_mut().zip(&self.node_loads).enumerate();
        let leaves = all.map(|(position, (info, node_load))| {
            let active = node_load.active;
            let rank = Rank {
                failures: node_load.back_off(),
                service_tasks: active.saturating_sub(node_load.outgoing),
                all_tasks: info.tasks,
                position,
            };
            Leaf { rank, open: Candidate { view, info, requirements, active }.may_fit() }
        });
        let leaves = leaves.collect();
        Branch::new(&nodes.all, leaves, &requirements.spread)
    }

    /// The first reason against a node; none if it is suitable.
    pub(crate) fn refusal(&self, nodes: &mut NodeSet<'_>, position: usize) -> Option<Refusal> {
        let active = self.node_loads.get(position)?.active;
        let view = nodes.view;
        let info = nodes.all.get_mut(position)?;
        Candidate { view, info, requirements: &self.requirements, active }.refusal()
    }

    /// Whether a node is suitable for the tasks, apart from what other tasks use there.
    pub(crate) fn may_fit(&self, nodes: &mut NodeSet<'_>, position: usize) -> bool {
        let view = nodes.view;
        let requirements = &self.requirements;
        let info = nodes.all.get_mut(position);
        info.is_some_and(|info| Candidate { view, info, requirements, active: 0 }.may_fit())
    }

    fn refusals(&self, nodes: &mut NodeSet<'_>) -> Refusals {
        let mut refusals = Refusals::default();
        for position in 0..nodes.all.len() {
            if let Some(refusal) = self.refusal(nodes, position) {
                // It does not help to hear that a node is down which the task must not have anyway.
                let is_allowed =
                    nodes.all.get(position).is_some_and(|info| self.requirements.fits.constraints(info.node));
                let nearness = refusal.nearness() + u128::from(is_allowed);
                refusals.add_with_nearness(hostname(nodes, position), &refusal, nearness);
            }
        }
        refusals
    }

    /// Places one more task on a node, which must have room for it.
    pub(crate) fn take(&mut self, nodes: &mut NodeSet<'_>, position: usize) -> Option<Chosen> {
        let view = nodes.view;
        let info = nodes.all.get_mut(position)?;
        self.node_loads.get_mut(position)?.active += 1;
        Some((info.node.id, info.take(view, self.service, &self.requirements)))
    }
}

impl NodeLoad {
    /// Treats the node as if it had no task of the service. Its failures still count.
    pub(crate) fn forget_tasks(&mut self) {
        self.active = 0;
        self.outgoing = 0;
    }

    /// The failures that count against the node. A few failures are ignored; many put it behind all other
    /// nodes.
    pub(crate) fn back_off(self) -> u32 {
        if usize::try_from(self.failures).is_ok_and(|count| count >= limits::NODE_FAILURES_MAX) {
            self.failures
        } else {
            0
        }
    }
}

pub(crate) fn hostname<'v>(nodes: &NodeSet<'v>, position: usize) -> &'v str {
    nodes.all.get(position).map_or("", |info| info.node.description.hostname.as_str())
}

fn node_loads(nodes: &NodeSet<'_>, service: ServiceId, spec_version: u64, now: Timestamp) -> Vec<NodeLoad> {
    let view: &View = nodes.view;
    // Both lists are sorted by node.
    let mut used = view.service_on_nodes(service).peekable();
    let node_loads = nodes.all.iter().map(|info| {
        while used.next_if(|(node, _)| *node < info.id).is_some() {}
        let active = used.next_if(|(node, _)| *node == info.id).map_or(0, |(_, count)| count);
        NodeLoad { active, ..NodeLoad::default() }
    });
    let mut node_loads: Vec<NodeLoad> = node_loads.collect();
    let replaced = replaced_tasks(view, service).filter_map(|task| Some((task.node?, 1)));
    for (node, count) in view.stopping_on_nodes(service).chain(replaced) {
        if let Some(node_load) = nodes.position(node).and_then(|position| node_loads.get_mut(position)) {
            node_load.outgoing += count;
        }
    }
    let window = u64::try_from(limits::NODE_FAILURES_WINDOW.as_nanos()).unwrap_or(u64::MAX);
    let after = Timestamp::from_nanos(now.as_nanos().saturating_sub(window));
    let of_spec = |task: &&Arc<Task>| task.spec_version == spec_version && !task.was_killed_with_host();
    for task in view.failed_after(service, after).filter(of_spec) {
        let position = task.node.and_then(|node| nodes.position(node));
        if let Some(node_load) = position.and_then(|position| node_loads.get_mut(position)) {
            node_load.failures += 1;
        }
    }
    node_loads
}

/// The tasks that use their nodes only until a task of a newer release takes over.
fn replaced_tasks(view: &View, service: ServiceId) -> impl Iterator<Item = &Arc<Task>> {
    view.overlapping_slots(service).flat_map(move |slot| {
        let live = || view.wanted_in_slot(service, slot).filter(|task| !task.status.state.is_ended());
        let newest = live().map(|task| task.spec_version).max();
        live().filter(move |task| task.is_assigned() && Some(task.spec_version) != newest)
    })
}
