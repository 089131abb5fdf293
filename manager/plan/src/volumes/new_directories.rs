//! Finds the directories that a node may create for a task.
//!
//! A missing directory rejects the task, since an empty one would stand in for its data. But once it is decided that the slot goes
//! on without that data, a rejection would only keep the service down.

use skep_model::{MountRole, NodeId, ServiceSpec, Volume, directory_volume};
use skep_store::View;

use super::groups::is_single_file;
use super::slot::Slot;

/// The directories that the slot has written on another node, and has left by the operator's decision or by a failover.
pub(super) fn on_node(view: &View, slot: &Slot<'_>, spec: &ServiceSpec, node: Option<NodeId>) -> Vec<String> {
    let is_here = |record: &Volume| Some(record.node) == node;
    let is_given_up = |record: &Volume| {
        is_here(record)
            && !record.data.is_known()
            && record.left.as_ref().is_some_and(|left| !left.found_another)
    };
    let has_failed_over =
        |record: &Volume| slot.current.is_leased() && !is_here(record) && !is_single_file(view, record);
    let paths = |role, is_left: &dyn Fn(&Volume) -> bool| {
        let mut paths = spec.writable_paths(slot.service, slot.number, slot.current, role);
        paths.retain(|path| slot.record(&directory_volume(path)).is_some_and(|record| is_left(record)));
        paths
    };
    if !slot.current.is_placed_by_data() {
        return Vec::new();
    }
    [paths(MountRole::ProjectPath, &is_given_up), paths(MountRole::HostPath, &has_failed_over)].concat()
}
