//! Moves some tasks to nodes that have come back or are new, if the swarm is configured to do so.

use std::collections::BTreeMap;
use std::sync::Arc;

use skep_model::{Change, NodeId, Service, Task, Timestamp, limits};
use skep_store::View;

use super::moves::{Move, may_move, moves_to};
use crate::rounds::reconciler::Plan;
use crate::tasks::slots::takes_tasks;

/// Fills the `rebalance` list of services with tasks for nodes that have been ready for a while. The swarm's
/// settings limit the number to a share of the service's tasks. Tasks placed on these nodes since they
/// settled count towards the limit, except those that stood in for the tasks of a node that was down.
pub(super) fn plan(view: &View, now: Timestamp, plan: &mut Plan) {
    let percent = view.cluster().map_or(0, |cluster| cluster.spec.rebalance_percent);
    if percent == 0 {
        return;
    }
    let mut returned: BTreeMap<NodeId, Timestamp> = BTreeMap::new();
    for node in view.nodes().filter(|node| takes_tasks(node)) {
        let settled = node.status.since.plus(limits::REBALANCE_READY);
        if now < settled {
            plan.wake(settled);
        } else if now < settled.plus(limits::REBALANCE_WINDOW) {
            returned.insert(node.id, settled);
        }
    }
    if returned.is_empty() {
        return;
    }
    let idle = view.services().filter(|service| service.rebalance.is_empty() && may_move(service));
    for service in idle {
        let moves = moves_within_share(view, service, now, percent, &returned);
        if !moves.is_empty() {
            let rebalance = moves.into_iter().map(|planned| planned.task).collect();
            plan.group([Change::Update(Service { rebalance, ..Service::clone(service) }.into())]);
        }
    }
}

/// The moves of the service's tasks to the returned nodes, at most `percent` of its tasks. `returned` says since when
/// each node has been steady.
fn moves_within_share(
    view: &View,
    service: &Arc<Service>,
    now: Timestamp,
    percent: u8,
    returned: &BTreeMap<NodeId, Timestamp>,
) -> Vec<Move> {
    let total = u64::from(view.task_counts(service.id).wanted);
    let allowed = usize::try_from(total * u64::from(percent) / 100).unwrap_or(usize::MAX);
    if allowed == 0 || !may_be_uneven(view, service, returned) {
        return Vec::new();
    }
    let came = |(node, settled): (&NodeId, &Timestamp)| {
        let there = view.node_tasks(*node).filter(|task| task.service == service.id && task.is_wanted());
        there.filter(|task| task.meta.created_at >= *settled && !stood_in(view, task)).count()
    };
    let came: usize = returned.iter().map(came).sum();
    let mut moves = moves_to(view, service, now, |node| returned.contains_key(&node));
    moves.truncate(allowed.saturating_sub(came));
    moves
}

/// Whether the task replaced one on a node that has come back since.
fn stood_in(view: &View, task: &Task) -> bool {
    let old = task.restarts.as_deref().and_then(|history| view.task(history.replaces?));
    let node = old.and_then(|old| view.node(old.node?));
    node.is_some_and(|node| takes_tasks(node) && node.status.since > task.meta.created_at)
}

/// A quick check before the expensive one. Without spread preferences, only nodes that differ by two or more
/// tasks are uneven.
fn may_be_uneven(view: &View, service: &Service, returned: &BTreeMap<NodeId, Timestamp>) -> bool {
    if !service.spec.task.placement.spread.is_empty() {
        return true;
    }
    let on_nodes: BTreeMap<NodeId, u32> = view.service_on_nodes(service.id).collect();
    let most = on_nodes.values().max().copied().unwrap_or(0);
    let least = returned.keys().map(|node| on_nodes.get(node).copied().unwrap_or(0)).min();
    least.is_some_and(|least| least + 2 <= most)
}
