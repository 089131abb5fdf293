//! The planner that creates groups of volumes, looks after them, and removes them.

use std::collections::BTreeSet;
use std::time::Duration;

use skep_model::{
    Change, GroupVolume, Kind, Meta, NodeId, NodeState, ObjectKey, Timestamp, Volume, VolumeGroup,
    VolumeGroupId,
};
use skep_store::View;

use super::automatic::is_being_drained;
use super::members::{Members, user_of};
use super::tending::Tending;
use crate::new_task::derived;
use crate::reconciler::{Plan, Reconciler};
use crate::volumes::has;
use crate::volumes::home::node_of;

/// How long the result of an operation is kept for a group that is not needed otherwise.
const RESULT_KEPT: Duration = Duration::from_secs(3600);
/// How long a volume is listed that a restore has failed to make.
const FAILURE_SHOWN: Duration = Duration::from_secs(30);

/// See the module.
#[derive(Clone, Copy, Debug, Default)]
pub struct VolumeGroups;

impl Reconciler for VolumeGroups {
    fn name(&self) -> &'static str {
        "volume groups"
    }

    fn watches(&self) -> &'static [Kind] {
        &[
            Kind::VolumeGroup,
            Kind::Volume,
            Kind::BackupTarget,
            Kind::Task,
            Kind::Service,
            Kind::Node,
            Kind::Cluster,
        ]
    }

    fn plan(&self, view: &View, now: Timestamp) -> Plan {
        let mut plan = Plan::default();
        if !view.cluster().is_some_and(|cluster| cluster.protects_volumes()) {
            return plan;
        }
        let mut groups: Vec<VolumeGroup> =
            view.volume_groups().map(|group| VolumeGroup::clone(group)).collect();
        let mut grouped = BTreeSet::new();
        for record in view.volumes().filter(|record| needs_group(view, record)) {
            if !grouped.contains(&(record.node, record.name.clone())) {
                let group = new_group(view, now, record.node, &record.name);
                grouped.extend(group.names().into_iter().map(|name| (record.node, name)));
                // Otherwise the volumes join the group that there is.
                if !group.volumes.iter().any(|volume| view.group_of(record.node, &volume.name).is_some()) {
                    groups.push(group);
                }
            }
        }
        // Each operation must see the destinations of those before it, so only one begins in a round.
        let mut may_begin = true;
        for group in groups {
            let mut own = Tending::new(view, now, group);
            let is_kept = own.tend(&mut may_begin);
            own.wake_at.into_iter().for_each(|moment| plan.wake(moment));
            let removal =
                Change::Remove { key: ObjectKey::VolumeGroup(own.group.id), version: own.group.meta.version };
            plan.group(if is_kept { own.into_changes() } else { vec![removal] });
        }
        plan
    }
}

/// Whether the record's volume has no group yet, but a policy or a node that is drained.
fn needs_group(view: &View, record: &Volume) -> bool {
    let (Some(node), Some(service)) = (view.node(record.node), view.service_named(&record.service)) else {
        return false;
    };
    let is_wanted =
        is_being_drained(node) || service.spec.volume_policy(service.id, record.slot, &record.name).is_some();
    is_wanted
        && node.may_be_there()
        && has(node, &record.name)
        && view.group_of(record.node, &record.name).is_none()
        && user_of(view, record).is_some()
}

/// Whether the group has a copy or a backup, which would outlast its node.
pub(crate) fn is_recoverable(view: &View, group: &VolumeGroup) -> bool {
    let is_saved = |volume: &GroupVolume| {
        volume.backup.succeeded_at != Timestamp::NEVER && view.backup_target(&volume.backup.target).is_some()
    };
    group.whole_copies().any(|copy| view.node(copy.node).is_some()) || group.volumes.iter().any(is_saved)
}

/// A group with this volume and those that are mounted together with it.
pub(super) fn new_group(view: &View, now: Timestamp, node: NodeId, volume: &str) -> VolumeGroup {
    let id = VolumeGroupId::new(derived(view, now, &[node.value(), Volume::id_of("", 0, volume).value()]));
    let home = view.node(node);
    let recorded = || Some(view.volumes_named(volume, Some(node)).next()?.hostname.clone());
    let hostname = home.map(|home| home.description.hostname.clone()).or_else(recorded).unwrap_or_default();
    let all = Members::of(view, node, vec![volume.to_owned()]).volumes.into_iter();
    let present = all.filter(|(name, _)| name == volume || home.is_none_or(|home| has(home, name)));
    VolumeGroup {
        meta: Meta { created_at: now, updated_at: now, ..Meta::default() },
        volumes: present.map(|(name, slot)| GroupVolume { name, slot, ..GroupVolume::default() }).collect(),
        ..VolumeGroup::new(id, node, hostname)
    }
}

impl Tending<'_> {
    /// Returns whether the group is still needed.
    fn tend(&mut self, may_begin: &mut bool) -> bool {
        self.tend_leftovers();
        if self.group.active().is_some() {
            self.advance();
            return true;
        }
        // A restore that has failed may leave no volume, and its user must still be told why.
        let failed_at = self.group.operation.as_ref().filter(|it| !it.error.is_empty()).map(|it| it.ended_at);
        let is_unmade =
            self.home().is_some_and(|home| !self.group.volumes.iter().any(|it| has(home, &it.name)));
        if is_unmade && failed_at.is_some_and(|at| self.waits(at, FAILURE_SHOWN)) {
            return true;
        }
        self.regroup();
        match self.needed_operation() {
            Some(operation) if std::mem::take(may_begin) => self.begin(operation),
            Some(_) => {}
            None => self.routine(),
        }
        self.is_needed()
    }

    /// Brings the list of volumes up to date. While the node is not there, it stays: the copies may be all that is left.
    fn regroup(&mut self) {
        let (view, node) = (self.view, self.group.node);
        // A host that has left the swarm and joined again has another id.
        let mut records = self.group.volumes.iter().flat_map(|it| view.volumes_named(&it.name, Some(node)));
        if self.home().is_none()
            && let Some(same) = records.find_map(|record| node_of(view, record))
        {
            self.group.node = same.id;
            return self.group.copies.retain(|copy| copy.node != same.id);
        }
        let Some(home) = self.home().filter(|home| home.status.state == NodeState::Ready) else { return };
        let mut names = self.group.names();
        names.retain(|name| has(home, name));
        let is_used =
            |name: &&String| view.volumes_named(name, Some(node)).any(|it| user_of(view, it).is_some());
        // While no service uses them, they stay together: a stack may be deployed again.
        let first = names.iter().find(is_used).cloned();
        self.members = Members::of(view, node, first.map_or(names, |first| vec![first]));
        // If two groups have come to share volumes, the one with the lower id takes them.
        let is_ours = |name: &String| {
            let rival = view.volume_groups().find(|it| it.node == node && it.volume(name).is_some());
            rival.is_none_or(|it| it.id == self.group.id || (it.id > self.group.id && it.active().is_none()))
        };
        let is_same = self.members.volumes.keys().filter(|name| has(home, name)).eq(self
            .group
            .volumes
            .iter()
            .map(|it| &it.name));
        let is_alone = self
            .group
            .volumes
            .iter()
            .all(|it| view.group_of(node, &it.name).is_none_or(|own| own.id == self.group.id));
        if is_same && is_alone {
            return;
        }
        let is_taken = !self.members.volumes.keys().all(is_ours);
        let known = |name: &String| {
            self.group.volume(name).or_else(|| view.group_of(node, name)?.volume(name)).cloned()
        };
        let volumes = self.members.volumes.iter().filter(|(name, _)| has(home, name) && !is_taken).map(
            |(name, slot)| {
                known(name).unwrap_or_else(|| GroupVolume {
                    name: name.clone(),
                    slot: *slot,
                    ..GroupVolume::default()
                })
            },
        );
        let volumes: Vec<GroupVolume> = volumes.collect();
        self.end_routine("the task's volumes were changed meanwhile");
        if volumes.iter().any(|new| self.group.volume(&new.name).is_none()) {
            self.group.copies.iter_mut().for_each(|copy| copy.taken_at = Timestamp::NEVER);
            self.group.copied_at = Timestamp::NEVER;
        }
        if volumes.is_empty() {
            self.members = Members::default();
            self.group.copies.clear();
        }
        self.group.volumes = volumes;
    }

    fn is_needed(&mut self) -> bool {
        let group = &self.group;
        let is_saved = group.volumes.iter().any(|volume| volume.backup != Default::default());
        let is_drained = self.is_drained();
        let is_recoverable = is_recoverable(self.view, group);
        let is_busy = group.order.is_some() || !group.leftovers.is_empty();
        let ended_at = group.operation.as_ref().map(|operation| operation.ended_at);
        is_busy
            || is_drained
            || is_recoverable
            || self.members.has_policy()
            || (is_saved && self.home().is_some())
            || ended_at.is_some_and(|at| self.waits(at, RESULT_KEPT))
    }
}
