//! The constraint enforcer: moves tasks off nodes that they do not fit any more.

use std::collections::BTreeMap;
use std::sync::Arc;

use skep_model::{Kind, Node, Reservations, ServiceId, StopReason, Task, TaskState, Timestamp, limits};
use skep_store::View;

use crate::placement::node_matcher::NodeMatcher;
use crate::placement::scheduler::FreeGenericResources;
use crate::rounds::reconciler::{Plan, Reconciler};
use crate::tasks::replacement::evict;
use crate::tasks::slots::takes_tasks;

/// Ends tasks on nodes that no longer meet their service's constraints or platforms, or that have fewer
/// resources than their tasks reserve. Tasks of replicated services are replaced at once.
///
/// As in Docker Swarm, only a change of the node triggers a check, and the service's current spec counts.
/// Nodes that do not accept tasks are skipped: a paused node keeps its tasks.
#[derive(Clone, Copy, Debug, Default)]
pub struct Enforcer;

impl Reconciler for Enforcer {
    fn name(&self) -> &'static str {
        "constraint enforcer"
    }

    fn watches(&self) -> &'static [Kind] {
        &[Kind::Node]
    }

    fn plan(&self, view: &View, now: Timestamp) -> Plan {
        self.plan_since(view, now, 0)
    }

    fn plan_since(&self, view: &View, now: Timestamp, settled: u64) -> Plan {
        let mut plan = Plan::default();
        let mut placements = PlacementCache { view, fits: BTreeMap::new() };
        let changed: Vec<&Arc<Node>> = match view.nodes_changed_since(settled) {
            Some(ids) => ids.into_iter().filter_map(|id| view.node(id)).collect(),
            None => view.nodes().collect(),
        };
        // A node that changed longer ago was checked by this leader or an earlier one.
        let is_new = |node: &Node| {
            node.meta.version > settled && now.since(node.meta.updated_at) < limits::NODE_ENFORCED_WITHIN
        };
        for node in changed.into_iter().filter(|node| is_new(node) && takes_tasks(node)) {
            if may_have_to_go(view, node, &mut placements) {
                enforce(view, now, node, &mut placements, &mut plan);
            }
        }
        plan
    }
}

/// Remembers for each service whether nodes meet its placement, so that each placement is parsed only once.
struct PlacementCache<'v> {
    view: &'v View,
    fits: BTreeMap<ServiceId, Option<NodeMatcher>>,
}

/// Whether the node changed after the service's current spec was written. If not, an update is responsible
/// for moving the tasks.
fn has_changed_since_release(view: &View, node: &Node, service: ServiceId) -> bool {
    let release = view.service(service).and_then(|known| view.release(service, known.spec_version));
    release.is_some_and(|release| node.meta.version > release.meta.version)
}

impl PlacementCache<'_> {
    fn fits(&mut self, service: ServiceId, node: &Node) -> bool {
        self.unmet(service, node).is_none()
    }

    /// The part of the service's placement that the node does not meet, for users; none if the node may keep
    /// the tasks.
    fn unmet(&mut self, service: ServiceId, node: &Node) -> Option<StopReason> {
        let view = self.view;
        let fits = self.fits.entry(service).or_insert_with(|| {
            view.service(service).map(|service| NodeMatcher::new(&service.spec.task.placement))
        });
        // The tasks of a removed service are ended by another planner.
        let fits = fits.as_ref().filter(|fits| !fits.node(node))?;
        has_changed_since_release(view, node, service).then(|| fits.stop_reason(node))
    }
}

/// A quick check whether any task on the node may have to go. It looks only at the specs in use, which are
/// fewer than the tasks.
fn may_have_to_go(view: &View, node: &Node, placements: &mut PlacementCache<'_>) -> bool {
    let mut nano_cpus = 0_u64;
    let mut memory_bytes = 0_u64;
    for (service, version, count) in view.specs_on_node(node.id) {
        let Some(release) = view.release(service, version) else { continue };
        let reserved = &release.spec.task.resources.reservations;
        nano_cpus = nano_cpus.saturating_add(reserved.nano_cpus.saturating_mul(u64::from(count)));
        memory_bytes = memory_bytes.saturating_add(reserved.memory_bytes.saturating_mul(u64::from(count)));
        if !reserved.generic.is_empty() || !placements.fits(service, node) {
            return true;
        }
    }
    nano_cpus > node.description.nano_cpus || memory_bytes > node.description.memory_bytes
}

/// Checks the node's tasks, oldest first. If the resources are not enough for all, the newest tasks have to
/// go.
fn enforce(view: &View, now: Timestamp, node: &Node, placements: &mut PlacementCache<'_>, plan: &mut Plan) {
    let runs = |task: &&Arc<Task>| {
        (TaskState::Assigned..=TaskState::Running).contains(&task.status.state) && task.is_wanted()
    };
    let mut tasks: Vec<&Arc<Task>> = view.node_tasks(node.id).filter(runs).collect();
    tasks.sort_by_key(|task| (task.meta.created_at, task.slot, task.id));
    let mut left = FreeResources::of(node);
    for task in tasks {
        let Some(spec) = view.task_spec(task) else { continue };
        let host = &node.description.hostname;
        let why = match placements.unmet(task.service, node) {
            None if left.take(&spec.task.resources.reservations, task).is_some() => continue,
            None => StopReason::NodeTooSmall { host: host.clone() },
            Some(unmet) => unmet,
        };
        if let Some(service) = view.service(task.service)
            && !crate::orchestration::runs::is_job_under_way(view, task)
        {
            plan.group(evict(view, now, service, task, &why));
        }
    }
}

/// The resources of a node that are still free for further tasks.
struct FreeResources {
    nano_cpus: u64,
    memory_bytes: u64,
    stock: FreeGenericResources,
}

impl FreeResources {
    fn of(node: &Node) -> Self {
        let description = &node.description;
        let nano_cpus = description.nano_cpus;
        let memory_bytes = description.memory_bytes;
        Self { nano_cpus, memory_bytes, stock: FreeGenericResources::whole(node) }
    }

    /// Subtracts what the task uses; none if there is not enough left.
    fn take(&mut self, reserved: &Reservations, task: &Task) -> Option<()> {
        let nano_cpus = self.nano_cpus.checked_sub(reserved.nano_cpus)?;
        let memory_bytes = self.memory_bytes.checked_sub(reserved.memory_bytes)?;
        self.stock.take_again(&task.generic)?;
        self.nano_cpus = nano_cpus;
        self.memory_bytes = memory_bytes;
        Some(())
    }
}

#[cfg(test)]
#[path = "enforcer_test.rs"]
mod tests;
