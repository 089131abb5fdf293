//! Finds the paths that a node must have before it gets a group's data. Without them the tasks could not start there, and would
//! stay down even when their old node is back.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use skep_model::{
    Content, ExpectedPorts, GroupVolume, MountKind, Node, NodeId, OperationKind, Service, TaskAssignment,
    TaskData, TaskId, TaskState, TaskTemplate, VolumeGroup, VolumeOrder, VolumeStep, template,
};
use skep_store::View;

use super::members::Members;
use crate::volumes::{Slot, new_directories, user_of};

/// What the group's tasks would use of this node's host, apart from the directories that are on their way there.
pub(super) fn of_tasks(view: &View, group: &VolumeGroup, node: NodeId) -> Vec<String> {
    let Some(node) = view.node(node) else { return Vec::new() };
    let mut paths = BTreeSet::new();
    for (service, slot) in slots(view, group) {
        let container = &service.spec.task.container;
        let mounts = container.mounts.iter().filter(|mount| !container.has_copy_of(mount));
        let sources = mounts.filter_map(|mount| match &mount.kind {
            MountKind::Bind { source, .. } => Some(source),
            MountKind::Volume(volume) if volume.is_directory() => volume.options.get("device"),
            MountKind::Volume(_) | MountKind::Tmpfs { .. } => None,
        });
        paths.extend(sources.filter_map(|source| filled_in(source, service, slot, node)));
        paths.extend(container.devices.iter().map(|device| device.source.clone()));
    }
    let is_sent = |volume: &&GroupVolume| {
        !volume.directory.is_empty() && group.order.iter().any(|order| order.volumes.contains(&volume.name))
    };
    for volume in group.volumes.iter().filter(is_sent) {
        paths.retain(|path| !Path::new(path).starts_with(&volume.directory));
    }
    paths.into_iter().collect()
}

/// The services and slots that use the group's volumes, whether or not they have a task at the moment.
fn slots<'v>(view: &'v View, group: &VolumeGroup) -> Vec<(&'v Service, u32)> {
    let members = Members::of(view, group.node, group.names());
    let records = members.used.iter().flat_map(|name| view.volumes_named(name, Some(group.node)));
    records.filter_map(|record| Some((user_of(view, record)?.as_ref(), record.slot))).collect()
}

/// The path as the slot's next task would see it on the node.
fn filled_in(path: &str, service: &Service, slot: u32, node: &Node) -> Option<String> {
    if !template::is_template(path) {
        return Some(path.to_owned());
    }
    // Templates read only the ids, the slot and the spec.
    let task = TaskAssignment {
        id: TaskId::new(0),
        service: service.id,
        slot,
        node: node.id,
        desired: TaskState::Running,
        spec: Arc::clone(&service.spec),
        networks: Vec::new(),
        network_of: None,
        egress: false,
        generic: Vec::new(),
        registry_login: Content::default(),
        data: TaskData::default(),
        expected_ports: ExpectedPorts::default(),
        waits_for_health: false,
        has_no_fallback: false,
        monitor: None,
        quota: None,
    };
    let host = &node.description;
    let values = TaskTemplate {
        task: &task,
        node_hostname: &host.hostname,
        node_os: &host.os,
        node_architecture: &host.architecture,
    };
    values.expand(path).ok()
}

/// Only an automatic failover asks for any. An operator who fails over, or removes the node, gets the data in any case.
pub(super) fn of_order(view: &View, group: &VolumeGroup, order: &VolumeOrder) -> Vec<String> {
    let is_automatic = group
        .active()
        .is_some_and(|operation| operation.kind == OperationKind::Failover && operation.automatic);
    let may_return = view.node(group.node).is_some();
    if order.step != VolumeStep::Promote || !is_automatic || !may_return {
        return Vec::new();
    }
    let mut paths = of_tasks(view, group, order.node);
    for (service, number) in slots(view, group) {
        let slot = Slot::of_service(view, service, number);
        let created = new_directories::on_node(view, &slot, slot.current, Some(order.node));
        paths.retain(|path| !created.contains(path));
    }
    paths
}
