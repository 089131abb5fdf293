//! Finds data by its id in what nodes report.

use std::sync::Arc;

use skep_model::{DataId, Node, NodeId, NodeState, NodeVolume, Timestamp, VolumeOperation};
use skep_store::View;

use super::home::outdated;

/// Where some data was last known to be.
#[derive(Clone, Copy, Debug)]
pub(super) struct LastSeen<'a> {
    pub(super) node: NodeId,
    pub(super) hostname: &'a str,
    pub(super) name: &'a str,
    pub(super) id: DataId,
    /// When it was last put there.
    pub(super) since: Timestamp,
}

#[derive(Clone, Copy, Debug)]
pub(super) enum VolumeLocator<'v> {
    /// Nothing says otherwise.
    AsBefore,
    /// On this node, in this volume if the node has named one.
    On(&'v Arc<Node>, Option<&'v NodeVolume>),
    /// A user has removed it.
    Removed,
}

impl LastSeen<'_> {
    /// Where the data is now. Its last node is believed first; other nodes count only if that one was removed, or has lost
    /// the data or set it aside.
    pub(super) fn whereabouts(self, view: &View) -> VolumeLocator<'_> {
        // Only the end of an operation says which data counts.
        if view.group_of(self.node, self.name).is_some_and(|group| group.active().is_some()) {
            return VolumeLocator::AsBefore;
        }
        let Some(node) = present_node(view, self.node) else {
            return self.elsewhere(view, true).unwrap_or(VolumeLocator::AsBefore);
        };
        let named = node.volume(self.name).filter(|volume| {
            if self.id.is_known() {
                volume.id.is_or_supersedes(self.id)
            } else {
                outdated(view, node, self.name).is_none()
            }
        });
        let data = if self.id.is_known() { node.description.data.as_ref() } else { None };
        let found = named.or_else(|| data?.volumes.iter().find(|volume| volume.id == self.id));
        let has_left = match data {
            Some(_) => found.is_none_or(|volume| volume.name.contains(VolumeOperation::KEPT)),
            None => {
                !node.has_volume(self.name)
                    && node.description.volumes.iter().any(|name| is_aside(name, self.name))
            }
        };
        if has_left && let Some(newer) = self.elsewhere(view, false) {
            return newer;
        }
        if found.is_none() && data.is_some_and(|data| data.removed.contains(&self.id)) {
            return VolumeLocator::Removed;
        }
        VolumeLocator::On(node, found)
    }

    /// Finds it after a move that a restored swarm does not know of, or on a host that has joined after its node was lost.
    fn elsewhere(self, view: &View, is_lost: bool) -> Option<VolumeLocator<'_>> {
        let name = self.name.rsplit_once(VolumeOperation::KEPT).map_or(self.name, |parts| parts.0);
        // The old node had the data until then at least, so a host that got it earlier has only a copy.
        let saved_at = view.group_of(self.node, self.name).and_then(|group| {
            let copies = group.copies_of(self.name).map(|copy| copy.taken_at);
            copies.chain([group.volume(self.name)?.backup.succeeded_at]).max()
        });
        let has_the_data = |node: &Node| {
            if self.id.is_known() {
                let Some(volume) = node.volume(name) else { return false };
                if volume.id == self.id {
                    return is_lost && Some(node.meta.created_at) >= saved_at;
                }
                return volume.id.supersedes(self.id)
                    && Some(Timestamp::from_nanos(volume.id.branch)) > saved_at;
            }
            if is_lost {
                return node.description.hostname == self.hostname && outdated(view, node, name).is_none();
            }
            // With ids, the volume may just be too new to be reported. Only a later move can have taken it elsewhere.
            let is_new = |record: &Arc<skep_model::Volume>| record.data.is_known() || record.node == node.id;
            !view.volumes_named(name, None).any(is_new)
                && node.volume(name).is_none_or(|volume| Timestamp::from_nanos(volume.id.branch) > self.since)
        };
        let is_leftover = |node: NodeId| {
            let mut orders = view.volume_groups().flat_map(|group| &group.leftovers);
            orders.any(|order| order.node == node && order.volumes.iter().any(|volume| volume == name))
        };
        // A service may mount a volume that was set aside, and means just that one then.
        let is_mounted = name != self.name && view.volumes_mounted(self.name, None).next().is_some();
        let ready = view.nodes().filter(|node| node.status.state == NodeState::Ready && !is_mounted);
        let found = ready.filter(|node| node.has_volume(name) && has_the_data(node) && !is_leftover(node.id));
        let node = found.max_by_key(|node| node.volume(name).map(|volume| volume.id))?;
        Some(VolumeLocator::On(node, node.volume(name)))
    }
}

/// Whether an operation has given the first name to a volume that had the second.
pub(super) fn is_aside(name: &str, earlier: &str) -> bool {
    name.strip_prefix(earlier).is_some_and(|rest| rest.starts_with(VolumeOperation::KEPT))
}

/// The node with this id, or the one as which its host has joined again.
pub(super) fn present_node(view: &View, id: NodeId) -> Option<&Arc<Node>> {
    let node = view.node(id)?;
    let host = node.description.host_id;
    if host == 0 || node.may_be_up() {
        return Some(node);
    }
    let is_same = |other: &&Arc<Node>| {
        other.description.host_id == host
            && other.status.state == NodeState::Ready
            && other.meta.created_at > node.meta.created_at
    };
    Some(view.nodes().filter(is_same).max_by_key(|other| other.meta.created_at).unwrap_or(node))
}
