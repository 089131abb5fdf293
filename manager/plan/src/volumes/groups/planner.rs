//! The planner that creates groups of volumes, looks after them, and removes them.

use std::time::Duration;

use skep_model::{
    Change, GroupVolume, Kind, Meta, NodeId, ObjectKey, Timestamp, Volume, VolumeGroup, VolumeGroupId,
};
use skep_store::{Scratch, View};

use super::automatic::is_being_drained;
use super::group_plan::GroupPlan;
use super::holders::usable_copies;
use super::members::{Members, policies_of};
use crate::rounds::reconciler::{Plan, Reconciler};
use crate::tasks::new_task::derive_id_value;
use crate::volumes::user_of;

/// How long the result of an operation is kept for a group that is not needed otherwise.
const RESULT_KEPT: Duration = Duration::from_secs(3600);
/// How long a volume is listed that a restore has failed to make.
const FAILURE_SHOWN: Duration = Duration::from_secs(30);

/// Gives each group of volumes its next order: a copy, a backup, or the next step of a move, failover or restore.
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
        // Each group sees what was decided for those before it.
        let mut scratch = Scratch::new(view.clone());
        for id in view.volume_groups().map(|group| group.id) {
            let group = scratch.view().volume_group(id).map(|group| VolumeGroup::clone(group));
            if let Some(group) = group {
                reconcile(&mut scratch, now, group, &mut plan);
            }
        }
        for record in view.volumes().filter(|record| needs_group(view, record)) {
            if scratch.view().slot_volume(&record.service, record.slot, &record.name) == Some(record)
                && needs_group(&scratch.view(), record)
            {
                let group = new_group(&scratch.view(), now, record.node, &record.name);
                reconcile(&mut scratch, now, group, &mut plan);
            }
        }
        plan
    }
}

fn reconcile(scratch: &mut Scratch, now: Timestamp, group: VolumeGroup, plan: &mut Plan) {
    let view = scratch.view();
    let mut group_plan = GroupPlan::new(&view, now, group);
    let is_kept = group_plan.reconcile();
    if let Some(moment) = group_plan.wake_at {
        plan.wake(moment);
    }
    let removal = Change::Remove {
        key: ObjectKey::VolumeGroup(group_plan.group.id),
        version: group_plan.group.meta.version,
    };
    let changes = if is_kept {
        group_plan.into_changes()
    } else {
        group_plan.changes.into_iter().chain([removal]).collect()
    };
    if !changes.is_empty() {
        scratch.apply(changes.clone());
        plan.group(changes);
    }
}

/// Whether the record's volume has no group yet, but a policy or a node that is drained.
fn needs_group(view: &View, record: &Volume) -> bool {
    let (Some(node), Some(service)) = (view.node(record.node), view.service_named(&record.service)) else {
        return false;
    };
    let is_wanted = is_being_drained(node) || policies_of(view, service, record).next().is_some();
    is_wanted
        && node.may_be_up()
        && node.has_volume(&record.name)
        && view.group_of(record.node, &record.name).is_none()
        && user_of(view, record).is_some()
}

/// Whether the volume has a copy or a backup, which would outlast its node.
pub fn is_recoverable(view: &View, group: &VolumeGroup, volume: &GroupVolume) -> bool {
    is_restorable(view, volume) || usable_copies(view, group, &volume.name).next().is_some()
}

pub(super) fn is_saved(view: &View, volume: &GroupVolume) -> bool {
    volume.backup.succeeded_at != Timestamp::NEVER && view.backup_target(&volume.backup.target).is_some()
}

/// Whether a task can start from its last backup. A dump needs a running database to load it.
pub(super) fn is_restorable(view: &View, volume: &GroupVolume) -> bool {
    is_saved(view, volume) && !volume.backup.is_dump
}

/// The entry for the data that slots are bound to, or else for what the node has under this name.
pub(super) fn group_volume(view: &View, node: NodeId, name: String, slot: u32) -> GroupVolume {
    let bound = view.volumes_named(&name, Some(node)).find(|record| record.data.is_known());
    let reported = || view.node(node)?.volume(&name).map(|volume| (volume.id, volume.directory.clone()));
    let (data, directory) =
        bound.map(|record| (record.data, record.directory.clone())).or_else(reported).unwrap_or_default();
    GroupVolume { name, slot, data, directory, ..GroupVolume::default() }
}

/// A group with this volume and those that are mounted together with it.
pub(super) fn new_group(view: &View, now: Timestamp, node: NodeId, volume: &str) -> VolumeGroup {
    let id =
        VolumeGroupId::new(derive_id_value(view, now, &[node.value(), Volume::id_of("", 0, volume).value()]));
    let home = view.node(node);
    let recorded = || Some(view.volumes_named(volume, Some(node)).next()?.hostname.clone());
    let hostname = home.map(|home| home.description.hostname.clone()).or_else(recorded).unwrap_or_default();
    let all = Members::of(view, node, vec![volume.to_owned()]).volumes.into_iter();
    let is_free =
        |name: &str| home.is_none_or(|home| home.has_volume(name)) && view.group_of(node, name).is_none();
    let present = all.filter(|(name, _)| name == volume || is_free(name));
    VolumeGroup {
        meta: Meta { created_at: now, updated_at: now, ..Meta::default() },
        volumes: present.map(|(name, slot)| group_volume(view, node, name, slot)).collect(),
        ..VolumeGroup::new(id, node, hostname)
    }
}

impl GroupPlan<'_> {
    /// Returns whether the group is still needed.
    fn reconcile(&mut self) -> bool {
        self.tend_leftovers();
        if self.group.active().is_some() {
            self.advance();
            return true;
        }
        // A restore that has failed may leave no volume, and its user must still be told why.
        let failed_at = self
            .group
            .operation
            .as_ref()
            .filter(|operation| !operation.error.is_empty())
            .map(|operation| operation.ended_at);
        let is_unmade = self.home().is_some_and(|home| {
            !self.group.volumes.iter().any(|volume| volume.data.is_known() || home.has_volume(&volume.name))
        });
        if is_unmade && failed_at.is_some_and(|at| self.is_waiting(at, FAILURE_SHOWN)) {
            return true;
        }
        self.regroup();
        match self.needed_operation() {
            Some(operation) => self.begin(operation),
            None => self.routine(),
        }
        self.is_needed()
    }

    fn is_needed(&mut self) -> bool {
        let group = &self.group;
        let is_saved = group.volumes.iter().any(|volume| volume.backup != Default::default());
        let is_drained = self.is_drained();
        let has_copy = |volume: &GroupVolume| usable_copies(self.view, group, &volume.name).next().is_some();
        let is_recoverable =
            group.volumes.iter().any(|volume| has_copy(volume) || self::is_saved(self.view, volume));
        let is_busy = group.orders().next().is_some();
        let ended_at = group.operation.as_ref().map(|operation| operation.ended_at);
        is_busy
            || is_drained
            || is_recoverable
            || self.members.has_policy()
            || (is_saved && self.home().is_some())
            || ended_at.is_some_and(|at| self.is_waiting(at, RESULT_KEPT))
    }
}
