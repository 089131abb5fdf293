//! The planner that gives each suitable node its task of a global service.

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use skep_model::{Change, Kind, NodeId, Platform, Service, Task, TaskState, Timestamp};
use skep_store::View;

use super::target::Target;
use crate::orchestration::runs::is_job_under_way;
use crate::placement::node_matcher::NodeMatcher;
use crate::restarts::supervisor::gave_up;
use crate::rollout::release::version_for_new_slot;
use crate::rounds::reconciler::{Plan, Reconciler, SINGLE_NODES_MAX};
use crate::tasks::handover::stays_for_now;
use crate::tasks::new_task::{dismiss, new_task};
use crate::tasks::slots::{SlotKey, reason_to_leave, takes_tasks};

/// Creates a task on every suitable node without one. Shuts down tasks whose node is no longer suitable or
/// is down: tasks of global services cannot move to another node.
#[derive(Clone, Copy, Debug, Default)]
pub struct Global;

impl Reconciler for Global {
    fn name(&self) -> &'static str {
        "global orchestrator"
    }

    fn watches(&self) -> &'static [Kind] {
        &[Kind::Service, Kind::Task, Kind::Node]
    }

    fn plan(&self, view: &View, now: Timestamp) -> Plan {
        self.plan_since(view, now, 0)
    }

    fn plan_since(&self, view: &View, now: Timestamp, settled: u64) -> Plan {
        let changed = view.nodes_changed_since(settled).filter(|nodes| nodes.len() <= SINGLE_NODES_MAX);
        let mut targets: BTreeMap<(&[String], &[Platform]), Target> = BTreeMap::new();
        let mut plan = Plan::default();
        let mut uneven: Vec<(u32, &Arc<Service>)> = Vec::new();
        for service in
            view.services().filter(|service| service.spec.mode.is_global() && !service.is_between_runs())
        {
            if let Some(nodes) = &changed
                && service.meta.version <= settled
            {
                plan_nodes(view, now, service, nodes, &mut plan);
                continue;
            }
            let placement = &service.spec.task.placement;
            let key = (&placement.constraints[..], &placement.platforms[..]);
            let target = targets.entry(key).or_insert_with(|| Target::new(view, placement));
            uneven.extend(target.difference(view, service).map(|places| (places, service)));
        }
        uneven.sort_by_key(|(difference, _)| *difference);
        for (_, service) in uneven {
            if plan.is_full() {
                break;
            }
            let used = view.wanted_places(service.id).map(|place| place.0);
            let nodes = view.nodes().map(|node| node.id).chain(used).collect();
            plan_nodes(view, now, service, &nodes, &mut plan);
        }
        plan
    }
}

/// Compares these nodes, which may have been removed, with the service's tasks on them.
fn plan_nodes(view: &View, now: Timestamp, service: &Service, nodes: &BTreeSet<NodeId>, plan: &mut Plan) {
    let fits = LazyCell::new(|| NodeMatcher::new(&service.spec.task.placement));
    let version = LazyCell::new(|| version_for_new_slot(view, service));
    let stays = |task: &Task| task.is_done() || is_job_under_way(view, task) || stays_for_now(view, task);
    for &id in nodes {
        let mut tasks = view.wanted_on_node(service.id, id).peekable();
        let node = view.node(id).filter(|node| node.keeps_tasks());
        match node.filter(|node| fits.node(node)) {
            Some(node) if tasks.peek().is_none() && takes_tasks(node) => {
                let task = Task { spec_version: *version, ..new_task(view, now, service, SlotKey::node(id)) };
                plan.group([Change::Create(task.into())]);
            }
            Some(_) => {}
            None => {
                for task in tasks.filter(|task| !stays(task) && !has_run_once(view, task, id)) {
                    let why = node.map_or_else(|| reason_to_leave(view, id), |node| fits.stop_reason(node));
                    plan.group(dismiss(task, TaskState::Shutdown, now, &why));
                }
            }
        }
    }
}

/// Whether the task has completed and is not to be restarted. It keeps its place while the node is away, or it would run
/// again each time that the node returns.
fn has_run_once(view: &View, task: &Task, node: NodeId) -> bool {
    let is_away = view.node(node).is_some_and(|node| !node.keeps_tasks());
    is_away && task.status.state == TaskState::Complete && gave_up(view, task)
}
