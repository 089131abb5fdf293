//! Has nodes rename volumes whose data no longer counts. Nothing is deleted.

use std::time::Duration;

use skep_model::{NodeId, VolumeOrder, VolumeStep};

use super::group_plan::GroupPlan;
use super::members::tasks_using;
use crate::volumes::locator::present_node;
use crate::volumes::user_of;

/// The pause after a node could not do it, for example because a standalone container uses the volume.
const RETRY: Duration = Duration::from_secs(30);

impl GroupPlan<'_> {
    /// Notes that these volumes of the node are outdated by the current operation.
    pub(super) fn leave_behind(&mut self, node: NodeId, volumes: Vec<String>) {
        // No node gets the step `Stop`: the order waits for the node's tasks.
        let order = VolumeOrder {
            volumes,
            backups: Vec::new(),
            to: Vec::new(),
            ..self.order(VolumeStep::Stop, node)
        };
        self.group.leftovers.push(order);
    }

    /// Orders each node with outdated volumes to set them aside, once no task uses them. Forgets the orders that are done,
    /// whose node is gone, or whose volumes belong to a slot again.
    pub(super) fn tend_leftovers(&mut self) {
        let view = self.view;
        for mut order in std::mem::take(&mut self.group.leftovers) {
            order.node = present_node(view, order.node).map_or(order.node, |node| node.id);
            let is_used = |name: &String| {
                view.volumes_named(name, Some(order.node)).any(|record| user_of(view, record).is_some())
            };
            let is_done = order.report.done && order.report.error.is_empty();
            let Some(node) = view.node(order.node) else { continue };
            if is_done || order.volumes.iter().any(is_used) {
                continue;
            }
            let is_due =
                order.step == VolumeStep::Stop || (order.report.done && !self.is_waiting(order.since, RETRY));
            if is_due && node.may_be_up() && tasks_using(view, order.node, &order.volumes).is_empty() {
                order.id = self.new_id(order.id.into());
                order.step = VolumeStep::SetAside;
                order.since = self.now;
                order.report.done = false;
            }
            self.group.leftovers.push(order);
        }
    }
}
