//! Keeps the list of a group's volumes up to date, without losing a copy or a backup of any.

use std::cmp::Reverse;

use skep_model::{
    Change, GroupVolume, MergedGroup, Node, NodeState, ObjectKey, Timestamp, VolumeGroup, VolumeGroupId,
    VolumeStep,
};

use super::group_plan::GroupPlan;
use super::holders::add_unlisted_copies;
use super::members::Members;
use crate::tasks::new_task::derive_id_value;
use crate::volumes::fit_together;
use crate::volumes::locator::{LastSeen, VolumeLocator, present_node};

const CHANGED: &str = "the task's volumes were changed meanwhile";

impl GroupPlan<'_> {
    pub(super) fn regroup(&mut self) {
        let before = (self.group.node, self.group.names());
        self.follow_copies();
        self.follow_data();
        if before != (self.group.node, self.group.names()) {
            self.end_routine(CHANGED);
            self.find_members();
            add_unlisted_copies(self.view, &mut self.group);
        }
        match self.home() {
            Some(home) if home.status.state == NodeState::Ready => {
                self.unite();
                self.split();
                self.gather(home);
            }
            Some(home) if home.may_be_up() => {}
            // Each part fails over to its own copies.
            _ => {
                while let Some(MergedGroup { id, volumes, copies }) = self.group.merged.pop() {
                    let part = self.split_off(&volumes);
                    self.store(VolumeGroup { id, copies, ..part });
                }
            }
        }
    }

    fn find_members(&mut self) {
        self.members = Members::of(self.view, self.group.node, self.group.names());
    }

    /// Takes these volumes out, as a new group without copies.
    pub(super) fn split_off(&mut self, names: &[String]) -> VolumeGroup {
        let id = VolumeGroupId::new(derive_id_value(self.view, self.now, &[self.group.id.value()]));
        let volumes = self.group.volumes.extract_if(.., |volume| names.contains(&volume.name)).collect();
        self.find_members();
        VolumeGroup {
            volumes,
            meta: self.group.meta,
            ..VolumeGroup::new(id, self.group.node, self.group.hostname.clone())
        }
    }

    /// A host that has joined again still has its copies.
    fn follow_copies(&mut self) {
        let merged = self.group.merged.iter_mut().map(|part| &mut part.copies);
        for copies in merged.chain([&mut self.group.copies]) {
            let before = Vec::from_iter(copies.iter().map(|copy| copy.node));
            for copy in copies.iter_mut() {
                copy.node = present_node(self.view, copy.node).map_or(copy.node, |node| node.id);
            }
            if !copies.iter().map(|copy| copy.node).eq(before) {
                copies.sort_by_key(|copy| (copy.node, Reverse(copy.taken_at)));
                copies.dedup_by_key(|copy| copy.node);
            }
        }
    }

    /// Updates the group's node, and the names and ids of its volumes, from what nodes report. Drops the volumes that were
    /// removed.
    fn follow_data(&mut self) {
        let node = self.group.node;
        let hostname = self.group.hostname.clone();
        for mut member in std::mem::take(&mut self.group.volumes) {
            let seen = LastSeen {
                node,
                hostname: &hostname,
                name: &member.name,
                id: member.data,
                since: Timestamp::NEVER,
            };
            match seen.whereabouts(self.view) {
                VolumeLocator::AsBefore => {}
                VolumeLocator::Removed => continue,
                VolumeLocator::On(home, None) if is_gone(home, &member) => continue,
                VolumeLocator::On(home, found) => {
                    if home.id != node {
                        self.group.node = home.id;
                        self.group.hostname = home.description.hostname.clone();
                    }
                    if let Some(found) = found {
                        if found.id.supersedes(member.data) && home.id == node {
                            self.group.outdate_copies_of(&member.name);
                        }
                        self.rename(&mut member, &found.name);
                        member.data = found.id;
                        member.directory = found.directory.clone();
                    }
                }
            }
            self.group.volumes.push(member);
        }
        self.group.volumes.sort_by(|one, other| one.name.cmp(&other.name));
        let home = self.group.node;
        let is_empty = self.group.volumes.is_empty();
        self.group.copies.retain(|copy| copy.node != home && !is_empty);
    }

    /// Renames a volume in the group's lists. Its backups stay in their repository. Its copies need no change, since nodes
    /// find a volume there by its id.
    fn rename(&mut self, volume: &mut GroupVolume, name: &str) {
        if volume.name == name {
            return;
        }
        if !volume.backup.target.is_empty() {
            volume.backup.repository = volume.repository();
        }
        let merged = self.group.merged.iter_mut().flat_map(|part| {
            part.copies.iter_mut().flat_map(|copy| &mut copy.lacks).chain(&mut part.volumes)
        });
        let listed = self.group.copies.iter_mut().flat_map(|copy| &mut copy.lacks).chain(merged);
        for listed in listed.filter(|listed| **listed == volume.name) {
            name.clone_into(listed);
        }
        name.clone_into(&mut volume.name);
    }

    /// Absorbs a second group for the same data. A host that joins again may get one before the old group has followed it
    /// there.
    fn unite(&mut self) {
        let view = self.view;
        let node = self.group.node;
        let id = self.group.id;
        let is_same = |other: &VolumeGroup, member: &GroupVolume| {
            other.volume(&member.name).is_some_and(|volume| volume.data == member.data)
        };
        let twin = self.group.volumes.iter().find_map(|member| {
            view.group_of(node, &member.name).filter(|other| other.id != id && is_same(other, member))
        });
        let Some(twin) = twin.filter(|twin| twin.step().is_none_or(|step| step == VolumeStep::Copy)) else {
            return;
        };
        for member in &mut self.group.volumes {
            if let Some(same) = twin.volume(&member.name)
                && same.backup.succeeded_at > member.backup.succeeded_at
            {
                member.backup.clone_from(&same.backup);
            }
        }
        self.absorb(twin);
        self.group.volumes.sort_by(|one, other| one.name.cmp(&other.name));
        self.find_members();
    }

    /// Volumes that are no longer mounted together part, unless they would lose their copies by that.
    fn split(&mut self) {
        let first = self.members.used.iter().find(|name| self.group.volume(name).is_some());
        let Some(first) = first else { return };
        if self.group.volumes.len() <= 1 || self.group.order.is_some() || self.group.extra_copy.is_some() {
            return;
        }
        let together = Members::of(self.view, self.group.node, vec![first.clone()]).volumes;
        let others: Vec<String> =
            self.group.names().into_iter().filter(|name| !together.contains_key(name)).collect();
        let specs: Vec<_> = self.members.services.iter().map(|service| &*service.spec).collect();
        let must_part =
            || !fit_together(self.view, &specs) && specs.iter().all(|spec| fit_together(self.view, &[spec]));
        let has_copies = others.iter().any(|name| self.group.copies_of(name).next().is_some());
        if !others.is_empty() && (!has_copies || must_part()) {
            let part = self.split_off(&others);
            self.store(part);
        }
    }

    /// Adds the volumes that are mounted together with its own, and their groups.
    fn gather(&mut self, home: &Node) {
        let view = self.view;
        let count = self.group.volumes.len();
        for (name, slot) in self.members.volumes.clone() {
            if self.group.volume(&name).is_some() || !home.has_volume(&name) {
                continue;
            }
            let Some(other) = view.group_of(home.id, &name).filter(|other| other.id != self.group.id) else {
                self.group.outdate_copies_of(&name);
                self.group.volumes.push(super::planner::group_volume(view, home.id, name, slot));
                continue;
            };
            let has_more =
                other.whole_copies().next().is_some() && self.group.whole_copies().next().is_none();
            if !has_more && other.step().is_none_or(|step| step == VolumeStep::Copy) {
                self.absorb(other);
            }
        }
        if self.group.volumes.len() > count {
            self.group.volumes.sort_by(|one, other| one.name.cmp(&other.name));
            self.find_members();
        }
    }

    /// Takes over another group's volumes, copies and open orders, and removes that group.
    fn absorb(&mut self, other: &VolumeGroup) {
        let group = &mut self.group;
        let new: Vec<GroupVolume> =
            other.volumes.iter().filter(|volume| group.volume(&volume.name).is_none()).cloned().collect();
        for volume in new.iter() {
            group.outdate_copies_of(&volume.name);
        }
        group.volumes.extend(new);
        let copies: Vec<_> = other.whole_copies().cloned().collect();
        if !copies.is_empty() {
            group.merged.push(MergedGroup { id: other.id, volumes: other.names(), copies });
        }
        group.merged.extend_from_slice(&other.merged);
        group.leftovers.extend(other.leftovers.iter().map(|order| skep_model::VolumeOrder {
            group: group.id,
            id: !order.id,
            ..order.clone()
        }));
        // A command may be waiting for the result.
        group.operation = group
            .operation
            .take()
            .into_iter()
            .chain(other.operation.clone())
            .max_by_key(|operation| operation.ended_at);
        self.changes
            .push(Change::Remove { key: ObjectKey::VolumeGroup(other.id), version: other.meta.version });
    }
}

/// Without an id, a volume that is not reported counts as removed.
fn is_gone(home: &Node, volume: &GroupVolume) -> bool {
    let has_id = volume.data.is_known() && home.description.data.is_some();
    !has_id && home.status.state == NodeState::Ready && !home.has_volume(&volume.name)
}
