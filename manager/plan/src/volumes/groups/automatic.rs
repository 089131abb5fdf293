//! The operations that managers choose: for a drained node, for `failover: auto`, and for a user who asks for a recovery.

use std::time::Duration;

use skep_model::{
    Availability, BackupPlace, GroupVolume, Node, NodeId, NodeState, OperationKind, Timestamp, VolumeGroup,
    VolumeOperation,
};
use skep_store::View;

use super::group_plan::GroupPlan;
use super::health::rounded;
use super::holders::is_awaited;
use super::members::tasks_using;
use super::planner::{is_recoverable, is_restorable};

/// The pause after such an operation has failed.
const RETRY: Duration = Duration::from_secs(20);

/// Whether the node's volumes are to be moved away.
pub(super) fn is_being_drained(node: &Node) -> bool {
    node.spec.availability == Availability::Drain && node.may_be_up()
}

/// Whether another node would take over some of this one's volumes if its lease ended now.
pub fn would_fail_over(view: &View, node: NodeId, now: Timestamp) -> bool {
    view.volume_groups().filter(|group| group.node == node).any(|group| {
        let plan = GroupPlan::new(view, now, VolumeGroup::clone(group));
        plan.members.policy().auto_failover && plan.possible_failover().is_ok()
    })
}

impl GroupPlan<'_> {
    /// The operation that the group needs now, if any.
    pub(super) fn needed_operation(&mut self) -> Option<VolumeOperation> {
        let failed = self.group.operation.clone().filter(|last| !last.error.is_empty());
        let is_drained = self.is_drained();
        let must_move = is_drained && self.why_unmovable().is_none();
        let destination = if must_move {
            self.best_destination(failed.as_ref().map(|operation| operation.to))
        } else {
            None
        };
        // A node that only connects to a new leader is no reason to stop the tasks.
        let is_unsettled =
            is_drained && self.view.nodes().any(|node| node.status.state == NodeState::Unknown);
        self.group.draining = destination.is_some() || (self.group.draining && is_unsettled);
        let is_busy_neighbour =
            |group: &VolumeGroup| group.node == self.group.node && group.active().is_some();
        let operation = match destination {
            // One at a time: each is down for less, and the next one sees what the last one has reserved.
            Some(_) if self.view.volume_groups().any(|group| is_busy_neighbour(group)) => return None,
            Some(to) => self.operation(OperationKind::Move, to),
            None => self.failover().ok().flatten()?,
        };
        let is_too_soon =
            failed.is_some_and(|last| last.kind == operation.kind && self.is_waiting(last.ended_at, RETRY));
        (!is_too_soon).then_some(VolumeOperation { automatic: true, ..operation })
    }

    /// Whether the node with the data was removed, and its tasks could start from a copy or a backup.
    pub(super) fn needs_recovery(&self) -> bool {
        self.home().is_none() && self.used().any(|volume| is_recoverable(self.view, &self.group, volume))
    }

    pub(super) fn used(&self) -> impl Iterator<Item = &GroupVolume> {
        self.group.volumes.iter().filter(|volume| self.members.used.contains(&volume.name))
    }

    /// The volumes that a recovery from backups brings back.
    fn restorable(&self) -> impl Iterator<Item = &GroupVolume> {
        self.used().filter(|volume| is_restorable(self.view, volume))
    }

    /// If this is one of them, the oldest of their last backups. They all go back to that snapshot if they have it.
    pub(super) fn shared_recovery_point(&self, volume: &GroupVolume) -> Option<Timestamp> {
        self.restorable().find(|other| other.name == volume.name)?;
        let times = self.restorable().map(|other| other.backup.restorable_at());
        // A volume without an intact backup takes no other back.
        times
            .filter(|time| *time != Timestamp::NEVER)
            .min()
            .map(|time| time.min(volume.backup.restorable_at()))
    }

    /// The failover or restore that recovers the data of a node that was removed. It takes the newer of copy and backup, and
    /// waits for a node with a newer copy even if that is down. A volume that the chosen one lacks gets an operation of its
    /// own afterwards.
    pub(super) fn recovery(&self) -> Option<VolumeOperation> {
        // After a restore of the swarm, any node may have a newer copy than the managers know of.
        if self.members.policy().copies > 0 && self.view.nodes().any(|node| is_awaited(node)) {
            return None;
        }
        let is_left = |node| self.view.node(node).is_some();
        let has_newer_copy = |volume: &GroupVolume| {
            let saved_at = is_restorable(self.view, volume).then_some(volume.backup.restorable_at());
            self.group
                .copies_of(&volume.name)
                .any(|copy| is_left(copy.node) && Some(copy.taken_at) >= saved_at)
        };
        if self.used().any(has_newer_copy) {
            let (data_at, to) = self.newest_copy()?;
            return Some(VolumeOperation { data_at, ..self.operation(OperationKind::Failover, to) });
        }
        // An older backup loses more than the operator has agreed to.
        if self.restorable().any(|volume| volume.backup.intact_at.is_some()) {
            return None;
        }
        let last = |volume: &GroupVolume| BackupPlace {
            until: if volume.data.is_known() { volume.backup.succeeded_at } else { Timestamp::NEVER },
            lost: volume.data,
            ..super::begin::backups_of(volume)
        };
        let backups = self.restorable().map(last).collect();
        Some(VolumeOperation {
            backups,
            ..self.operation(OperationKind::Restore, self.best_destination(None)?)
        })
    }

    /// The automatic failover; none if it is not wanted, or not yet.
    ///
    /// # Errors
    /// Why it is wanted but does not take place, for users.
    pub(super) fn failover(&self) -> Result<Option<VolumeOperation>, String> {
        let policy = self.members.policy();
        if !policy.auto_failover || self.home().is_some_and(|home| !home.status.lease_expired) {
            return Ok(None);
        }
        self.possible_failover().map(Some)
    }

    /// The failover that would follow the end of the node's lease.
    fn possible_failover(&self) -> Result<VolumeOperation, String> {
        let users = tasks_using(self.view, self.group.node, &self.group.names());
        let mut specs = users.iter().filter_map(|task| self.view.task_spec(task));
        if let Some(spec) = specs.find(|spec| !spec.is_leased()) {
            return Err(format!("a task of {} has no lease, so it may still be running", spec.name));
        }
        let mut copies = self.startable_copies();
        let newest = *copies.first().ok_or("no node with a copy can run the task")?;
        // Each copy gets its turn, since only its node can tell whether it has the tasks' paths.
        if let Some(failed) = copies.iter().position(|copy| Some(*copy) == self.failed_copy()) {
            copies.rotate_left(failed + 1);
        }
        let next = copies.into_iter().find(|copy| self.check_for_failover(*copy).is_ok());
        let (data_at, to) = next.unwrap_or(newest);
        self.check_for_failover((data_at, to))?;
        Ok(VolumeOperation { data_at, ..self.operation(OperationKind::Failover, to) })
    }

    /// Checks that a copy is whole and new enough to be used without an operator. The error is worded for the newest one.
    fn check_for_failover(&self, (data_at, holder): (Timestamp, NodeId)) -> Result<(), String> {
        let mut copied = self.used().filter(|volume| volume.directory.is_empty());
        if let Some(volume) =
            copied.find(|volume| !self.group.copies_of(&volume.name).any(|copy| copy.node == holder))
        {
            return Err(format!("the newest copy does not have volume {}", volume.name));
        }
        if let Some(limit) = self.members.policy().max_loss.filter(|limit| self.loss(data_at) > *limit) {
            let loss = rounded(self.loss(data_at));
            let limit = rounded(limit);
            return Err(format!(
                "the newest copy lacks up to {loss} of writes, which is more than max_loss ({limit})"
            ));
        }
        Ok(())
    }
}
