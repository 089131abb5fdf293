//! Explains for each node whether it could get a service's next task.

use std::collections::BTreeMap;

use skep_model::{NodeId, ServiceId, Timestamp};
use skep_store::View;

use super::group::Group;
use super::node_set::NodeSet;
use super::refusal::Refusal;

/// The scheduler's verdict on one node for the next task of a service.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Verdict {
    pub node: NodeId,
    pub hostname: String,
    /// Its rank among the suitable nodes, from 1, or the first reason against it.
    pub rank: Result<usize, Refusal>,
    /// The numbers that the rank is based on, and the free resources.
    pub usage: NodeUsage,
}

/// The load and free resources of a node.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NodeUsage {
    /// Number of the service's tasks that use the node.
    pub service_tasks: u32,
    /// Number of all tasks that use the node.
    pub tasks: u32,
    /// Recent failures of tasks with the service's current spec on this node
    /// (`limits::NODE_FAILURES_WINDOW`).
    pub recent_failures: u32,
    /// Unreserved CPUs, in billionths of a CPU.
    pub nano_cpus: u64,
    /// Unreserved memory, in bytes.
    pub memory_bytes: u64,
    /// The service's volumes that are on this node.
    pub volumes: Vec<String>,
}

/// Returns the verdict on each node, sorted by id, for one more task with the service's current spec; empty
/// if the service does not exist. A node that has the task's volumes (`NodeUsage::volumes`) is preferred to
/// all others, whatever its rank.
pub fn explain(view: &View, service: ServiceId, now: Timestamp) -> Vec<Verdict> {
    let Some(service) = view.service(service) else { return Vec::new() };
    let mut nodes = NodeSet::new(view);
    let group = Group::new(&nodes, service.id, service.spec_version, &service.spec, now);
    let judged: Vec<Option<Refusal>> =
        (0..nodes.all.len()).map(|position| group.refusal(&mut nodes, position)).collect();
    let order = group.tree(&mut nodes).order();
    let fitting = order.into_iter().filter(|&position| matches!(judged.get(position), Some(None)));
    let ranks: BTreeMap<usize, usize> = fitting.zip(1..).collect();
    let volumes = service.spec.binding_volumes(service.id, 1);
    let all = nodes.all.iter_mut().zip(&group.node_loads).zip(judged).enumerate();
    all.map(|(position, ((info, node_load), refusal))| {
        let free = info.free(view);
        let nano_cpus = free.nano_cpus;
        let memory_bytes = free.memory_bytes;
        let has = |volume: &&String| info.node.description.volumes.contains(volume);
        let usage = NodeUsage {
            service_tasks: node_load.active,
            tasks: info.tasks,
            recent_failures: node_load.failures,
            nano_cpus,
            memory_bytes,
            volumes: volumes.iter().filter(has).cloned().collect(),
        };
        let rank = refusal.map_or_else(|| Ok(ranks.get(&position).copied().unwrap_or_default()), Err);
        Verdict { node: info.node.id, hostname: info.node.description.hostname.clone(), rank, usage }
    })
    .collect()
}
