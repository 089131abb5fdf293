//! Collects what one node has to do for all groups.

use skep_model::{InboundVolumes, NodeId, OperationKind, OrderReport, VolumeDuties, VolumeOrder, VolumeStep};
use skep_store::View;

use super::members::Members;

/// The node's orders, and what it has to keep.
pub fn duties(view: &View, node: NodeId) -> VolumeDuties {
    let mut duties = VolumeDuties::default();
    for group in view.volume_groups().filter(|group| group.nodes().any(|own| own == node)) {
        let orders = group.order.iter().chain(&group.leftovers);
        let open =
            orders.filter(|order| order.node == node && order.step != VolumeStep::Stop && !order.report.done);
        // Without the progress, so that the node's own reports are no news to it.
        duties
            .orders
            .extend(open.map(|order| VolumeOrder { report: OrderReport::default(), ..order.clone() }));
        let operation = group.active();
        if group.node == node
            && (group.order.is_some() || Members::of(view, node, group.names()).has_policy())
        {
            duties.snapshots.push(group.id);
        }
        duties.operations.extend(operation.filter(|own| own.to == node).map(|own| own.id));
        let is_destination =
            operation.is_some_and(|own| own.to == node && own.kind != OperationKind::Restore);
        if !is_destination && !group.copies.iter().any(|copy| copy.node == node) {
            continue;
        }
        duties.copies.push(group.id);
        // From the start of a failover on, the old node cannot change a copy any more.
        let accepts = match operation {
            Some(own) => {
                is_destination && own.kind == OperationKind::Move && group.step() != Some(VolumeStep::Promote)
            }
            None => true,
        };
        duties.inbound.extend(accepts.then(|| InboundVolumes {
            group: group.id,
            from: group.node,
            volumes: group.names(),
        }));
    }
    duties
}
