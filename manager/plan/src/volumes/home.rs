//! Finds the node that has the data of a slot.

use skep_model::{Node, NodeId, TaskError, Volume};
use skep_store::View;

use super::groups::newer_copy;

/// The node with all this data; none if the list is empty.
///
/// # Errors
/// Why no node has it, and what the operator can do.
pub(crate) fn home_of(view: &View, bindings: &[Volume]) -> Result<Option<NodeId>, TaskError> {
    for record in bindings {
        let Volume { name, hostname: host, .. } = record;
        let mounted = record.mounted_name();
        if mounted != name {
            return Err(TaskError::VolumeSetAside {
                volume: mounted.into(),
                host: host.clone(),
                name: name.clone(),
            });
        }
        let Some(node) = view.node(record.node) else {
            return Err(TaskError::VolumeNodeRemoved { volume: name.clone(), host: host.clone() });
        };
        if is_missing(node, record) {
            return Err(TaskError::VolumeMissing { volume: name.clone(), host: host.clone() });
        }
        if let Some(reason) = view.group_of(record.node, name).and_then(|group| newer_copy(view, group)) {
            return Err(reason);
        }
    }
    let is_there = |record: &Volume| view.node(record.node).is_some_and(|node| node.may_be_up());
    let Some(first) = bindings.iter().min_by_key(|record| (!is_there(record), record.directory.is_empty()))
    else {
        return Ok(None);
    };
    let Some(other) = bindings.iter().find(|other| other.node != first.node) else {
        return Ok(Some(first.node));
    };
    Err(TaskError::VolumesApart {
        first: first.name.clone(),
        to: first.hostname.clone(),
        volume: other.name.clone(),
        from: other.hostname.clone(),
        movable: is_there(other) && other.directory.is_empty(),
    })
}

/// Whether the node reports other data under the record's name, or none.
pub(super) fn is_missing(node: &Node, record: &Volume) -> bool {
    record.data.is_known()
        && node.description.data.is_some()
        && node.volume(&record.name).is_none_or(|volume| volume.id != record.data)
}

/// Why no slot may take the node's volume of this name: its data has gone on elsewhere.
pub(super) fn outdated(view: &View, node: &Node, name: &str) -> Option<TaskError> {
    let id = node.volume(name)?.id;
    let host = &node.description.hostname;
    let newer = view.volumes_named(name, None).find(|record| record.data.supersedes(id))?;
    Some(TaskError::VolumeOutdated {
        volume: name.into(),
        host: host.clone(),
        current_host: newer.hostname.clone(),
    })
}
