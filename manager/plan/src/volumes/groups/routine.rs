//! Orders copies and backups when they are due, and notes how they went.

use std::collections::BTreeSet;
use std::time::Duration;

use skep_model::{
    BackupPlace, BackupPolicy, BackupTarget, BoundVolume, GroupVolume, NodeId, NodeState, OrderReport,
    Retention, TaskState, Ticks, Timestamp, VolumeCopy, VolumeOrder, VolumePolicy, VolumeStep, limits,
};

use super::group_plan::GroupPlan;
use super::holders::{newer_copy, unfit_for_backup};
use super::members::{has_running_task, tasks_using};
use super::planner::is_saved;

/// The least time between two rounds of copies, when there is a new node for one.
const COPY_SOON: Duration = Duration::from_secs(1);
/// How long a task runs before the first backup of its volume, so that a database has made its files.
const FIRST_BACKUP: Duration = Duration::from_secs(15);
/// For how long after its deployment a volume is taken to hold nothing of value.
const FRESH: Duration = Duration::from_secs(300);
/// How long after a backup to another target a volume is saved to its own. The command that has asked for that one reads its result first.
const OWN_TARGET_PAUSE: Duration = Duration::from_secs(60);

impl GroupPlan<'_> {
    /// Looks after a group without an operation.
    pub(super) fn routine(&mut self) {
        let ended = [&mut self.group.order, &mut self.group.extra_copy]
            .map(|current| current.take_if(|order| order.report.done));
        for order in ended.into_iter().flatten() {
            self.note_end(&order, "");
        }
        // An order ends with its last transfer, so one that hangs would keep the other copies from being renewed.
        let mut receivers = self.group.order.iter().chain(&self.group.extra_copy).flat_map(|order| &order.to);
        if receivers.any(|node| self.has_disk_fault(*node)) || newer_copy(self.view, &self.group).is_some() {
            self.drop_open_copies();
        }
        if let Some(reason) = unfit_for_backup(self.view, &self.group) {
            self.refuse_backups(&reason.to_string());
        }
        if !self.is_there(self.group.node) {
            self.end_routine(&format!("its node {} is down", self.group.hostname));
        }
        let is_able = self.home().is_some_and(|home| home.status.state == NodeState::Ready);
        if self.group.extra_copy.is_some() || !is_able {
            return;
        }
        let policy = self.members.policy();
        if self.group.order.is_some() {
            return self.copy_during_backup(&policy);
        }
        // The copies of a volume that is no longer mounted stay, as it does itself.
        if self.members.has_ended_copies() {
            self.group.copies.clear();
            self.group.merged.clear();
        }
        // Whichever has been due for longer comes first, so that neither keeps the other waiting forever.
        let backups = self.group.volumes.iter().filter_map(|volume| Some(self.next_backup(volume)?.0));
        let copy_due_at = self.next_copy(&policy);
        let Some(due_at) = backups.chain(copy_due_at).min() else { return };
        if due_at > self.now {
            self.wake(due_at);
        } else if copy_due_at == Some(due_at) {
            self.group.order = self.order_copy(policy.copies as usize);
        } else {
            self.order_backup();
        }
    }

    /// Such a copy may need a second snapshot, so it waits until the backup has lasted for a whole period.
    fn copy_during_backup(&mut self, policy: &VolumePolicy) {
        let Some(backup) = self.group.order.as_ref().filter(|order| order.step == VolumeStep::Backup) else {
            return;
        };
        let Some(due_at) = self.next_copy(policy) else { return };
        let due_at = due_at.max(backup.since.plus(self.copy_period()));
        if due_at > self.now && !self.needs_last_copy() {
            return self.wake(due_at);
        }
        let order = self.order_copy(policy.copies as usize);
        self.group.extra_copy = order.map(|order| VolumeOrder { is_extra: true, ..order });
    }

    /// Stops the copies in progress, which does not count as their failure.
    pub(super) fn drop_open_copies(&mut self) {
        for order in [&mut self.group.order, &mut self.group.extra_copy] {
            order.take_if(|order| order.step == VolumeStep::Copy && !order.report.done);
        }
    }

    /// Ends the current copy and backup: each with its report, or else with this error.
    pub(super) fn end_routine(&mut self, error: &str) {
        for order in [self.group.order.take(), self.group.extra_copy.take()].into_iter().flatten() {
            self.note_end(&order, error);
        }
    }

    /// Records in the group's copies and volumes how an order has ended: by its report, or with this error if it has none.
    fn note_end(&mut self, order: &VolumeOrder, error: &str) {
        let report = if order.report.done { order.report.clone() } else { OrderReport::ended(error) };
        // A second snapshot takes room only for a while.
        if let Some(cost) = report.cost
            && !order.is_extra
        {
            self.group.cost = cost;
        }
        let lacks: Vec<String> =
            self.group.names().into_iter().filter(|name| !order.volumes.contains(name)).collect();
        for copy in self.group.copies.iter_mut().filter(|copy| order.to.contains(&copy.node)) {
            let host = self.view.node(copy.node).map_or("", |node| &node.description.hostname);
            copy.error = match report.failures.get(&copy.node.to_string()) {
                Some(error) => format!("copying to {host} failed: {error}"),
                None if report.error.is_empty() => String::new(),
                None => format!("the snapshot on {} failed: {}", self.group.hostname, report.error),
            };
            if copy.error.is_empty() {
                copy.taken_at = order.since;
                copy.lacks = lacks.clone();
                copy.generations.clone_from(&report.generations);
                self.group.merged.retain(|part| {
                    !part.volumes.is_empty() && !part.volumes.iter().any(|name| order.volumes.contains(name))
                });
            }
        }
        for place in &order.backups {
            let Some(volume) = self.group.volumes.iter_mut().find(|volume| volume.name == place.volume)
            else {
                continue;
            };
            volume.backup.ended(&place.target, order.since, report.error_of(&place.volume), self.now);
            if volume.backup.failures == 0 {
                let tagged =
                    order.data.iter().find(|bound| bound.name == place.volume).map(|bound| bound.id.history);
                volume.backup.history = tagged.unwrap_or(0);
                volume.backup.repository = String::new();
                volume.backup.is_dump = place.is_dump();
                volume.backup.is_empty = report.empty.contains(&place.volume);
            }
            // The backup counts even if older ones could not be removed.
            if let Some(error) = report.failures.get(&place.repository) {
                volume.backup.error.clone_from(error);
            }
        }
    }

    /// When copies are to be made next. One that is missing does not wait for the period.
    pub(super) fn next_copy(&self, policy: &VolumePolicy) -> Option<Timestamp> {
        if policy.copies == 0
            || self.carried_volumes().is_empty()
            || newer_copy(self.view, &self.group).is_some()
        {
            return None;
        }
        if self.needs_last_copy() {
            // That puts it before any backup.
            return Some(Timestamp::NEVER);
        }
        let is_good =
            |copy: &&VolumeCopy| self.view.node(copy.node).is_some_and(|node| self.keeps_copy(node));
        let good: Vec<&VolumeCopy> = self.group.copies.iter().filter(is_good).collect();
        let is_new = |node: &NodeId| !self.group.copies.iter().any(|copy| copy.node == *node);
        let is_behind =
            |copy: &&VolumeCopy| self.takes_copy(copy.node) && (copy.taken_at < self.group.copied_at);
        let period = if good.len() < policy.copies as usize && self.destinations().iter().any(is_new) {
            COPY_SOON
        } else if good.iter().any(is_behind) {
            self.retry_period()
        } else {
            self.copy_period()
        };
        self.due(self.group.copied_at, |at| Some(at.plus(period.min(self.copy_period()))))
    }

    /// When the schedule wants the volume's next backup.
    pub(super) fn scheduled(&self, volume: &GroupVolume, policy: &BackupPolicy) -> Option<Timestamp> {
        let state = &volume.backup;
        let tick_after = |last| self.due(last, |at| Ticks::of(&policy.schedule()).ok()?.after(at));
        if state.succeeded_at != Timestamp::NEVER {
            // A restore makes an old backup the last one. A new one at once could push out what is to be tried next.
            return tick_after(if state.failures == 0 {
                state.tried_at.max(state.succeeded_at)
            } else {
                state.succeeded_at
            });
        }
        let users = tasks_using(self.view, self.group.node, std::slice::from_ref(&volume.name));
        let running =
            users.iter().filter(|task| task.status.state == TaskState::Running && volume.data.is_known());
        let first = running.map(|task| task.status.at.plus(FIRST_BACKUP).max(self.group.meta.created_at));
        // A job may never run for that long. Its record names the last task that was given the volume.
        let records = self.view.volumes_named(&volume.name, Some(self.group.node));
        let needs_no_task = users.is_empty() && policy.before.is_empty() && policy.command.is_empty();
        let completed = records.filter_map(|record| self.view.task(record.task)).filter(|task| {
            needs_no_task && task.status.state == TaskState::Complete && volume.data.is_known()
        });
        let first = first
            .chain(completed.map(|task| task.status.at.plus(FIRST_BACKUP).max(self.group.meta.created_at)));
        first.chain(tick_after(self.group.meta.created_at)).min()
    }

    /// A volume whose last backup is not in its current target does not wait for the schedule.
    fn due_in_new_target(&self, volume: &GroupVolume, policy: &BackupPolicy) -> Option<Timestamp> {
        let state = &volume.backup;
        let current = self.view.backup_target(&policy.target)?;
        if state.succeeded_at == Timestamp::NEVER || state.target == current.name {
            return None;
        }
        let pause = if is_saved(self.view, volume) { OWN_TARGET_PAUSE } else { Duration::ZERO };
        self.due(state.tried_at, |at| Some(at.plus(pause)))
    }

    /// Which older backups stay after the volume's next one. All do if it is made only because the group has a new target:
    /// nobody expects that backup, so it must not push out one that a user is about to restore.
    fn retention(&self, volume: &GroupVolume, policy: &BackupPolicy) -> Retention {
        let has_new_target = |member: &GroupVolume| {
            let policy = self.members.backup(&member.name);
            policy.is_some_and(|policy| self.due_in_new_target(member, policy).is_some())
        };
        let is_on_schedule = self.scheduled(volume, policy).is_some_and(|due_at| due_at <= self.now);
        if !is_on_schedule && self.group.volumes.iter().any(has_new_target) {
            Retention::ALL
        } else {
            policy.keep
        }
    }

    /// The time after `last`. A leader whose clock was ahead must not put things off for long.
    fn due(&self, last: Timestamp, next: impl Fn(Timestamp) -> Option<Timestamp>) -> Option<Timestamp> {
        if last.since(self.now) > limits::CLOCK_SKEW_SHOWN { Some(self.now) } else { next(last) }
    }

    /// Fails the backups that are running or were asked for.
    fn refuse_backups(&mut self, reason: &str) {
        self.end_routine(reason);
        for volume in self.group.volumes.iter_mut().filter(|volume| !volume.backup.requested.is_empty()) {
            let target = std::mem::take(&mut volume.backup.requested);
            volume.backup.ended(&target, Timestamp::NEVER, reason, self.now);
        }
    }

    /// When the volume is to be saved next, and where.
    fn next_backup(&self, volume: &GroupVolume) -> Option<(Timestamp, BackupPlace)> {
        let state = &volume.backup;
        let policy = self.members.backup(&volume.name);
        if newer_copy(self.view, &self.group).is_some() && !has_running_task(self.view, &self.group) {
            return None;
        }
        let (at, target) = if state.requested.is_empty() {
            let times = [self.scheduled(volume, policy?), self.due_in_new_target(volume, policy?)];
            let scheduled = times.into_iter().flatten().min()?;
            // A failure is a fault until a backup succeeds, so it is retried even if a user had asked for that backup. The next
            // tick does not wait for the retry.
            let after_failure = state.retry_at().and_then(|retry| {
                self.due(state.tried_at, |at| {
                    Some(Ticks::of(&policy?.schedule()).ok()?.after(at)?.min(retry))
                })
            });
            (after_failure.unwrap_or(scheduled), &policy?.target)
        } else {
            // It takes turns with copies. If it were due only now, copies that outlast their period would always come first.
            (state.tried_at.min(self.now), &state.requested)
        };
        let mut records = self.view.volumes_named(&volume.name, Some(self.group.node));
        // A database stays empty until somebody loads its dump, however long that takes.
        let is_dump = policy.is_some_and(|policy| !policy.command.is_empty());
        let place = BackupPlace {
            command: policy.map(|policy| policy.command.clone()).unwrap_or_default(),
            runs_in: self.members.command_runners(self.view, self.group.node, &volume.name),
            volume: volume.name.clone(),
            target: self.view.backup_target(target).filter(|target| !target.paused)?.name.clone(),
            repository: BackupTarget::repository(&volume.name, volume.slot),
            keep: match policy {
                Some(policy) if state.requested.is_empty() => Some(self.retention(volume, policy)),
                _ => None,
            },
            is_first: state.succeeded_at == Timestamp::NEVER
                && state.requested.is_empty()
                && (is_dump || records.all(|record| self.now.since(record.meta.created_at) < FRESH)),
            ..BackupPlace::default()
        };
        Some((at, place))
    }

    /// Orders backups of all volumes from one snapshot, also of those that are not due, so that they fit together.
    fn order_backup(&mut self) {
        let mut next: Vec<_> =
            self.group.volumes.iter().filter_map(|volume| self.next_backup(volume)).collect();
        // A dump is not part of the snapshot.
        next.retain(|(due_at, place)| *due_at <= self.now || !place.is_dump());
        next.sort_by_key(|(at, _)| *at);
        let mut backups: Vec<BackupPlace> = next.into_iter().map(|(_, place)| place).collect();
        let command =
            |place: &BackupPlace| self.members.backup(&place.volume).map_or(&[][..], |policy| &policy.before);
        let before = backups.iter().map(command).find(|words| !words.is_empty()).unwrap_or_default().to_vec();
        // Each command runs once for each service or stack that has it. The first is the order's own.
        let mut commands = BTreeSet::new();
        for place in backups.iter_mut().filter(|place| !command(place).is_empty()) {
            if commands.insert((command(place), place.runs_in.clone())) && commands.len() > 1 {
                place.before = command(place).to_vec();
            }
        }
        // The command runs where the first volume is mounted.
        backups.sort_by_key(|place| command(place).is_empty());
        for volume in self
            .group
            .volumes
            .iter_mut()
            .filter(|volume| backups.iter().any(|place| place.volume == volume.name))
        {
            volume.backup.requested.clear();
        }
        let mut order = self.order(VolumeStep::Backup, self.group.node);
        // Copies share the snapshot with backups. Whatever this one left out, they would have to mirror again.
        let has_copies = self.members.policy().copies > 0;
        let is_in_snapshot = |volume: &&BoundVolume| {
            let is_copied = has_copies && volume.directory.is_empty();
            is_copied || backups.iter().any(|place| place.volume == volume.name && !place.is_dump())
        };
        order.volumes = order.data.iter().filter(is_in_snapshot).map(|volume| volume.name.clone()).collect();
        order.data.retain(|volume| {
            order.volumes.contains(&volume.name) || backups.iter().any(|place| place.volume == volume.name)
        });
        self.group.order = Some(VolumeOrder { backups, before, ..order });
    }

    fn takes_copy(&self, node: NodeId) -> bool {
        self.is_there(node) && !self.has_disk_fault(node)
    }

    /// Chooses the holders. Returns no order if none of them is there.
    fn order_copy(&mut self, wanted: usize) -> Option<VolumeOrder> {
        let mut copies = std::mem::take(&mut self.group.copies);
        copies.retain(|copy| self.view.node(copy.node).is_some());
        let is_good = |copy: &VolumeCopy| self.view.node(copy.node).is_some_and(|node| self.keeps_copy(node));
        let (mut good, others): (Vec<_>, Vec<_>) = copies.into_iter().partition(is_good);
        good.sort_by_key(|copy| std::cmp::Reverse(copy.taken_at));
        good.truncate(wanted);
        if good.len() < wanted {
            let is_new = |node: &_| !good.iter().chain(&others).any(|copy| copy.node == *node);
            let new: Vec<_> =
                self.destinations().into_iter().filter(is_new).take(wanted - good.len()).collect();
            good.extend(new.into_iter().map(VolumeCopy::new));
        }
        let to: Vec<_> = good.iter().map(|copy| copy.node).filter(|node| self.takes_copy(*node)).collect();
        // A copy in a bad place is better than none, until there are enough others.
        let missing = wanted - good.iter().filter(|copy| copy.taken_at != Timestamp::NEVER).count();
        good.extend(others.into_iter().filter(|copy| copy.taken_at != Timestamp::NEVER).take(missing));
        self.group.copies = good;
        self.group.copied_at = self.now;
        (!to.is_empty()).then(|| VolumeOrder { to, ..self.order(VolumeStep::Copy, self.group.node) })
    }
}
