//! The planner that hands slots over from old tasks to their successors.

use std::collections::BTreeSet;

use skep_model::{Kind, ServiceId, Timestamp};
use skep_store::View;

use super::node;
use super::service::ServiceHandover;
use crate::rounds::reconciler::{Plan, Reconciler};

/// Runs after the scheduler, so a successor without a node is one for which there is none.
#[derive(Clone, Copy, Debug, Default)]
pub struct Handovers {
    /// When this leader took over.
    pub leading_since: Timestamp,
}

impl Reconciler for Handovers {
    fn name(&self) -> &'static str {
        "handovers"
    }

    fn watches(&self) -> &'static [Kind] {
        &[Kind::Service, Kind::Task, Kind::Node, Kind::VolumeGroup]
    }

    fn plan(&self, view: &View, now: Timestamp) -> Plan {
        self.plan_since(view, now, 0)
    }

    fn plan_since(&self, view: &View, now: Timestamp, settled: u64) -> Plan {
        let mut plan = Plan::default();
        let mut leaving = BTreeSet::<ServiceId>::new();
        // A host that shuts down may have no tasks at all.
        let mut nodes =
            view.nodes_changed_since(settled).unwrap_or_else(|| view.nodes().map(|node| node.id).collect());
        nodes.extend(view.emptied_nodes());
        for node in nodes.into_iter().filter_map(|id| view.node(id)).filter(|node| node.is_draining()) {
            leaving.extend(view.node_wanted(node.id).filter(|task| task.slot != 0).map(|task| task.service));
            node::finish_drain(view, now, node, &mut plan);
        }
        for node in view.passed_over_nodes() {
            let unfit = view.node_wanted(node).filter(|task| node::reason_to_relieve(view, task).is_some());
            leaving.extend(unfit.map(|task| task.service));
        }
        let mut stopped_tasks = Vec::new();
        for service in view.services().filter(|service| !service.spec.mode.is_job()) {
            let counts = view.task_counts(service.id);
            let is_restarted = service.has_open_update()
                && view.wanted_versions(service.id).any(|(version, _)| version < service.proven);
            let is_busy = counts.wanted > counts.slots || is_restarted || leaving.contains(&service.id);
            if is_busy && !plan.is_full() {
                ServiceHandover::plan(view, now, self.leading_since, service, &mut stopped_tasks, &mut plan);
            }
        }
        plan
    }
}
