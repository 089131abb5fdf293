//! What nodes say about their copies. It counts before what the managers remember, which may be from an old backup.

use std::sync::Arc;

use skep_model::{
    Change, Generation, GroupVolume, HeldCopy, Node, NodeId, NodeState, TaskError, Timestamp, VolumeCopy,
    VolumeDuties, VolumeGroup,
};
use skep_store::View;

use super::members::{Members, has_running_task};

/// Corrects the records of a node's copies. It belongs in the write that makes the node ready, so that no planner sees one without the other.
pub fn reported_copies(view: &View, node: &Node) -> Vec<Change> {
    if node.description.data.is_none() || node.held_copies().contains(&HeldCopy::UNLISTED) {
        return Vec::new();
    }
    let held = |id| node.held_copies().iter().find(|copy| copy.group == id);
    let mut changes = Vec::new();
    for known in view.volume_groups() {
        let is_listed = known.all_copies().any(|copy| copy.node == node.id);
        let is_absence_expected = held(known.id).is_none() && (!is_listed || has_successor(node, known));
        if is_absence_expected || has_taken_over(node, known) {
            continue;
        }
        let mut group = VolumeGroup::clone(known);
        if !is_listed && held(group.id).is_some_and(|copy| is_worth_listing(view, known, copy)) {
            group.copies.push(VolumeCopy::new(node.id));
        }
        let merged = group.merged.iter_mut().map(|part| (part.id, &mut part.copies));
        for (id, copies) in merged.chain([(known.id, &mut group.copies)]) {
            for record in copies.iter_mut().filter(|copy| copy.node == node.id) {
                correct(record, held(id), &known.volumes);
            }
        }
        if group != **known {
            changes.push(Change::Update(group.into()));
        }
    }
    changes
}

/// Adds the copies that their holders reported while the group seemed to be elsewhere, as it does in a restored state.
pub(super) fn add_unlisted_copies(view: &View, group: &mut VolumeGroup) {
    for node in view.nodes() {
        let Some(held) = node.held_copies().iter().find(|copy| copy.group == group.id) else { continue };
        let is_listed = group.all_copies().any(|copy| copy.node == node.id);
        if !is_listed && !has_taken_over(node, group) && is_worth_listing(view, group, held) {
            let mut record = VolumeCopy::new(node.id);
            correct(&mut record, Some(held), &group.volumes);
            group.copies.push(record);
        }
    }
}

/// Whether the node has the group's volumes, or is about to. Its copy is used up for those.
fn has_taken_over(node: &Node, group: &VolumeGroup) -> bool {
    group.node == node.id || group.active().is_some_and(|operation| operation.to == node.id)
}

/// Whether the node has used up a copy in an operation that a restored state does not know.
fn has_successor(node: &Node, group: &VolumeGroup) -> bool {
    group
        .volumes
        .iter()
        .any(|volume| node.volume(&volume.name).is_some_and(|reported| reported.id.supersedes(volume.data)))
}

/// After a failover has failed: its destination may have reported meanwhile that it has no copy, which did not count then.
pub(super) fn forget_absent_copy(view: &View, group: &mut VolumeGroup, holder: NodeId) {
    let Some(node) = view.node(holder).filter(|node| node.description.data.is_some()) else { return };
    let may_have_it =
        node.held_copies().iter().any(|copy| copy.group == group.id || *copy == HeldCopy::UNLISTED);
    if may_have_it || has_successor(node, group) {
        return;
    }
    for record in group.copies.iter_mut().filter(|copy| copy.node == holder) {
        correct(record, None, &[]);
    }
}

/// Whether a copy that the managers did not know of may have the newest data of its group.
fn is_worth_listing(view: &View, group: &VolumeGroup, copy: &HeldCopy) -> bool {
    let may_be_newest = |held: &Generation| {
        held.is_known()
            && group.volumes.iter().any(|volume| held.data.is_or_supersedes(volume.data))
            && !is_overruled(group, *held)
            && expendable_up_to(view, Some(group.node), *held).is_none()
    };
    copy.generations.iter().any(may_be_newest)
        && Members::of(view, group.node, group.names()).policy().copies > 0
}

/// Whether the operator has chosen to go on without this snapshot, or without a later one of its run.
fn is_overruled(group: &VolumeGroup, held: Generation) -> bool {
    group.overruled.iter().any(|overruled| overruled.includes(held))
}

fn correct(record: &mut VolumeCopy, held: Option<&HeldCopy>, volumes: &[GroupVolume]) {
    let Some(held) = held else {
        *record = VolumeCopy { error: record.error.clone(), ..VolumeCopy::new(record.node) };
        return;
    };
    // Only the managers know the age of a copy that an older version has sent, or that cannot be read at present.
    if held.taken_at == Timestamp::NEVER {
        return;
    }
    let lacking = volumes.iter().filter(|volume| {
        !held.generations.iter().any(|generation| generation.data.is_or_supersedes(volume.data))
    });
    record.lacks = lacking.map(|volume| volume.name.clone()).collect();
    record.taken_at = held.taken_at;
    record.generations.clone_from(&held.generations);
}

/// The copies of a volume that the swarm can count on. The record of one on a removed node stays, because its host may join again.
pub fn usable_copies<'g>(
    view: &'g View,
    group: &'g VolumeGroup,
    name: &'g str,
) -> impl Iterator<Item = &'g VolumeCopy> {
    group.copies_of(name).filter(|copy| view.node(copy.node).is_some())
}

/// The copies that have writes which the volume lacks, because its disk was rolled back.
pub(super) fn copies_ahead<'g>(view: &View, group: &'g VolumeGroup, name: &'g str) -> Vec<&'g VolumeCopy> {
    let home = view.node(group.node).filter(|home| home.status.state == NodeState::Ready);
    let Some(volume) =
        home.and_then(|home| home.volume(name)).filter(|volume| !volume.lineage.runs.is_empty())
    else {
        return Vec::new();
    };
    let is_ahead = |held: &Generation| {
        held.is_known()
            && held.data.is_or_supersedes(volume.id)
            && !volume.lineage.includes(*held)
            && !is_overruled(group, *held)
    };
    let counts = |copy: &&VolumeCopy| view.node(copy.node).is_some();
    group.copies_of(name).filter(|copy| copy.generations.iter().any(is_ahead)).filter(counts).collect()
}

/// Says so if one of the group's volumes is behind a copy.
pub(super) fn behind_copy(view: &View, group: &VolumeGroup) -> Option<TaskError> {
    group.volumes.iter().find_map(|volume| {
        let newest = copies_ahead(view, group, &volume.name).into_iter().max_by_key(|copy| copy.taken_at)?;
        Some(TaskError::VolumeBehindCopy {
            volume: volume.name.clone(),
            host: group.hostname.clone(),
            holder: view.node(newest.node)?.description.hostname.clone(),
        })
    })
}

/// Why the group's volumes must not be saved. Outdated data must not become the newest backup, unless a task goes on with it.
pub(super) fn unfit_for_backup(view: &View, group: &VolumeGroup) -> Option<TaskError> {
    let reason = behind_copy(view, group)?;
    if has_running_task(view, group) { None } else { Some(reason) }
}

/// Why no task may start on the group's volumes: a copy is newer, or may be.
pub(crate) fn newer_copy(view: &View, group: &VolumeGroup) -> Option<TaskError> {
    if let Some(reason) = behind_copy(view, group) {
        return Some(reason);
    }
    let holder = group.copies.iter().filter_map(|copy| view.node(copy.node)).find(|node| is_awaited(node))?;
    // A single manager may have been restored, or rolled back with the volumes, so its records prove nothing.
    if view.managers().count() != 1 {
        return None;
    }
    let volume = group.volumes.first()?.name.clone();
    Some(TaskError::WaitingForCopyHolder { volume, holder: holder.description.hostname.clone() })
}

/// Whether the node has yet to tell this leader what it has. It is down soon if it does not.
pub(super) fn is_awaited(node: &Node) -> bool {
    node.status.state == NodeState::Unknown && !node.is_restarting() && node.description.data.is_some()
}

/// Tells a node which of its copies may go. Those that the groups need must be in the duties already.
pub(super) fn judge_copies(view: &View, node: &Node, duties: &mut VolumeDuties) {
    for copy in node.held_copies() {
        let home = view.volume_group(copy.group).map(|group| group.node);
        duties
            .expendable
            .extend(copy.generations.iter().filter_map(|held| expendable_up_to(view, home, *held)));
        if duties.copies.contains(&copy.group) {
            continue;
        }
        let is_undecided =
            || copy.generations.iter().any(|held| view.nodes().any(|other| may_have(other, *held)));
        if copy.may_be_replaced(&[], &duties.expendable) || !is_undecided() {
            duties.unneeded.push(copy.clone());
        }
    }
}

/// Whether the node may turn out to have a descendant of the snapshot.
fn may_have(node: &Node, held: Generation) -> bool {
    let volumes = node.description.data.iter().flat_map(|data| &data.volumes);
    let mut related = volumes.filter(|volume| volume.id.history == held.data.history);
    let is_away = node.status.state != NodeState::Ready;
    is_awaited(node) || related.any(|volume| is_away || volume.lineage.runs.is_empty())
}

/// How much of the snapshot's run lives on in some volume, or was removed by a user. None if the snapshot itself is not part of that.
/// `home` is the node that most likely has it.
pub(super) fn expendable_up_to(view: &View, home: Option<NodeId>, held: Generation) -> Option<Generation> {
    let on_node = |node: &Arc<Node>| {
        if node.status.state != NodeState::Ready {
            return None;
        }
        let data = node.description.data.as_ref()?;
        if !held.is_known() {
            let is_removed = data.removed.iter().any(|removed| removed.is_or_supersedes(held.data));
            return (is_removed || data.volumes.iter().any(|volume| volume.id == held.data)).then_some(held);
        }
        let removed = || data.removed_runs.iter().copied().find(|last| last.includes(held));
        data.volumes.iter().find_map(|volume| volume.lineage.descendant_of(held)).or_else(removed)
    };
    home.and_then(|home| view.node(home)).into_iter().chain(view.nodes()).find_map(on_node)
}
