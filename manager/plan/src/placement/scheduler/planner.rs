//! The planner that gives waiting tasks a node.

use skep_model::{Kind, Timestamp};
use skep_store::View;

use super::round::{Round, WaitingSpec};
use crate::rounds::reconciler::{Plan, Reconciler};

/// Places waiting tasks on nodes. First it balances tasks over the branches of the spread preferences. Within
/// a branch it prefers the node with the fewest tasks of the service, then the one with the fewest tasks in
/// total. Nodes on which the service's tasks failed repeatedly come last.
///
/// One plan places at most as many tasks as the driver writes in a round. Its cost depends on the number of
/// tasks placed and the number of nodes. It does not depend on how many tasks are running, or are waiting
/// with a known reason.
#[derive(Clone, Copy, Debug, Default)]
pub struct Scheduler;

impl Reconciler for Scheduler {
    fn name(&self) -> &'static str {
        "scheduler"
    }

    fn watches(&self) -> &'static [Kind] {
        &[
            Kind::Task,
            Kind::Node,
            Kind::Service,
            Kind::Network,
            Kind::Attachment,
            Kind::Volume,
            Kind::VolumeGroup,
        ]
    }

    fn plan(&self, view: &View, now: Timestamp) -> Plan {
        let waiting = view.waiting_groups().filter_map(|(service, version)| {
            Some(WaitingSpec { service, version, spec: view.release(service, version)?.spec.as_ref() })
        });
        let mut groups: Vec<WaitingSpec<'_>> = waiting.collect();
        if groups.is_empty() {
            return Plan::default();
        }
        // Tasks with only one possible node come before those that have a choice, and small services before
        // large ones.
        groups.sort_by_key(|waiting| {
            (!waiting.spec.mode.is_global(), view.task_counts(waiting.service).unplaced)
        });
        let mut round = Round::new(view, now);
        for waiting in groups {
            round.plan(waiting);
        }
        round.into_plan()
    }
}
