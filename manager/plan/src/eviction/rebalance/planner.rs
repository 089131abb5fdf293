//! The planner that moves running tasks to other nodes.

use skep_model::{Kind, Timestamp};
use skep_store::View;

use super::{crowding, returned, working};
use crate::rounds::reconciler::{Plan, Reconciler};

/// Moves the tasks in the services' `rebalance` lists. Also fills these lists when a node has come back, if
/// the swarm is configured to do so, and when one node has all replicas of a project's service.
#[derive(Clone, Copy, Debug, Default)]
pub struct Rebalance;

impl Reconciler for Rebalance {
    fn name(&self) -> &'static str {
        "rebalance"
    }

    fn watches(&self) -> &'static [Kind] {
        &[Kind::Service, Kind::Task, Kind::Node, Kind::Cluster]
    }

    fn plan(&self, view: &View, now: Timestamp) -> Plan {
        let mut plan = Plan::default();
        let mut has_filled_list = false;
        for service in view.services() {
            if service.rebalance.is_empty() {
                has_filled_list |= crowding::spread(view, now, service, &mut plan);
            } else {
                plan.group(working::step(view, now, service));
            }
        }
        // A plan changes each service only once.
        if !has_filled_list {
            returned::plan(view, now, &mut plan);
        }
        plan
    }
}
