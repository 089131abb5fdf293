//! Finds the paths that a node must have before it gets a group's data. Without them the tasks could not start there, and would
//! stay down even when their old node is back.

use skep_model::{MountKind, OperationKind, VolumeGroup, VolumeOrder, VolumeStep};
use skep_store::View;

use super::members::{Members, tasks_using};
use crate::volumes::{Slot, new_directories, still_holds_data};

/// What the group's tasks use of their host.
pub(super) fn of_tasks(view: &View, group: &VolumeGroup) -> Vec<String> {
    let mut paths = Vec::new();
    for service in Members::of(view, group.node, group.names()).services {
        let container = &service.spec.task.container;
        let mounts = container.mounts.iter().filter(|mount| !container.has_copy_of(mount));
        let sources = mounts.filter_map(|mount| match &mount.kind {
            MountKind::Bind { source, .. } => Some(source),
            MountKind::Volume(volume) if volume.is_directory() => volume.options.get("device"),
            MountKind::Volume(_) | MountKind::Tmpfs { .. } => None,
        });
        let devices = container.devices.iter().map(|device| &device.source);
        paths.extend(sources.chain(devices).filter(|source| !source.contains("{{")).cloned());
    }
    paths
}

/// Only an automatic failover asks for any. An operator who fails over, or gives up a node, gets the data in any case.
pub(super) fn of_order(view: &View, group: &VolumeGroup, order: &VolumeOrder) -> Vec<String> {
    let is_automatic = group
        .active()
        .is_some_and(|operation| operation.kind == OperationKind::Failover && operation.automatic);
    let may_return = view.node(group.node).is_some_and(|home| still_holds_data(view, home));
    if order.step != VolumeStep::Promote || !is_automatic || !may_return {
        return Vec::new();
    }
    let mut paths = of_tasks(view, group);
    for task in tasks_using(view, group.node, &group.names()) {
        if let Some(slot) = Slot::of_task(view, task) {
            let created = new_directories::on_node(view, &slot, slot.current, Some(order.node));
            paths.retain(|path| !created.contains(path));
        }
    }
    paths
}
