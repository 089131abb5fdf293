//! Finds the directories that a node may create for a task.
//!
//! A missing directory rejects the task, since an empty one would stand in for its data. But once it is decided that the slot goes
//! on without that data, a rejection would only keep the service down.

use skep_model::{MountRole, NodeId, ServiceSpec, Volume, directory_volume};
use skep_store::View;

use super::slot::Slot;

/// The directories that the slot has written on another node, and has left by the operator's decision or by a failover. That includes
/// those that it is about to leave for this node.
pub(super) fn on_node(view: &View, slot: &Slot<'_>, spec: &ServiceSpec, node: Option<NodeId>) -> Vec<String> {
    let is_left = |record: &Volume| match Some(record.node) == node {
        true => !record.data.is_known() && record.left.as_ref().is_some_and(|left| !left.found_another),
        false => slot.current.is_leased(),
    };
    let is_file =
        |name: &str| view.nodes().any(|node| node.volume(name).is_some_and(|volume| volume.is_file));
    let roles = [MountRole::ProjectPath, MountRole::HostPath].into_iter();
    let paths = roles.flat_map(|role| spec.writable_paths(slot.service, slot.number, slot.current, role));
    let is_new = |path: &String| {
        slot.record(&directory_volume(path)).is_some_and(|record| is_left(record) && !is_file(&record.name))
    };
    paths.filter(is_new).collect()
}
