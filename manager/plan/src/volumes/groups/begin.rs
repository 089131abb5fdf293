//! Starts operations, and checks what users ask for.

use std::collections::BTreeSet;

use skep_model::{
    BackupPlace, Change, GroupVolume, Node, NodeId, ObjectKey, OperationKind, Timestamp, Volume, VolumeGroup,
    VolumeOperation, VolumeOrder, VolumeStep,
};
use skep_store::View;

use super::group_plan::GroupPlan;
use super::health::rounded;
use super::holders::{behind_copy, copies_ahead, unfit_for_backup, usable_copies};
use super::members::{Members, has_running_task, is_single_file, tasks_using};
use super::planner::{is_restorable, new_group};
use crate::volumes::home::is_missing;

/// What a user wants done with a volume.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Request {
    /// To this node, or to the best one.
    Move(Option<NodeId>),
    Failover {
        /// The node whose copy is used; that of the newest one if none.
        to: Option<NodeId>,
        /// Whether it may lose more than `max_loss`, and take place although the node is up.
        force: bool,
    },
    /// Replaces the data with the backup of this time.
    Restore {
        place: Box<BackupPlace>,
        at: Timestamp,
        /// Other volumes of the group that go back to the same time.
        others: Vec<String>,
        /// The backups that were found for them, and for those of [`restored_along`]. They may be under former names.
        found: Vec<BackupPlace>,
        /// The node that gets the data. If none, it is the volume's own, unless that is down.
        to: Option<NodeId>,
    },
    /// For the data of a removed node: a failover or a restore, whichever loses less.
    Recover,
    /// Goes on with a volume that is behind its copy.
    Keep,
    /// To the target with this name; the volume's own if empty.
    Backup(String),
    /// Gives up the operation in progress.
    Cancel,
    /// Lets the slots go on without data that is missing or out of reach.
    GiveUp,
}

/// The changes that begin the work on this volume of this node, and the id of the operation; 0 for a backup.
///
/// # Errors
/// Why it cannot be done, for users.
pub fn requested(
    view: &View,
    now: Timestamp,
    node: NodeId,
    volume: &str,
    request: &Request,
) -> Result<(Vec<Change>, u64), String> {
    let group = view
        .group_of(node, volume)
        .map_or_else(|| new_group(view, now, node, volume), |group| (**group).clone());
    let mut plan = GroupPlan::new(view, now, group);
    if let Some(operation) = plan.group.active()
        && *request != Request::Cancel
    {
        return Err(format!(
            "a {} of volume {volume} is in progress: wait for it, or run \"skep volume cancel {volume}\"",
            operation.kind
        ));
    }
    let is_arriving = |other: &VolumeGroup| {
        other.node != node
            && other.active().is_some_and(|operation| operation.to == node)
            && plan.group.volumes.iter().any(|member| other.volume(&member.name).is_some())
    };
    if *request != Request::Cancel && view.volume_groups().any(|group| is_arriving(group)) {
        return Err(format!("another volume {volume} is on its way to {}: wait for it", plan.group.hostname));
    }
    match request {
        Request::Move(to) => plan.asked_to_move(volume, *to)?,
        Request::Failover { to, force } => plan.asked_to_fail_over(volume, *to, *force)?,
        Request::Restore { place, at, others, found, to } => {
            plan.asked_to_restore(place, *at, others, found, *to)?
        }
        Request::Recover => plan.asked_to_recover(volume)?,
        Request::Keep => plan.asked_to_keep(volume)?,
        Request::Backup(target) => plan.asked_to_back_up(volume, target)?,
        Request::GiveUp => plan.asked_to_give_up(volume)?,
        Request::Cancel => plan.asked_to_cancel(volume)?,
    }
    let id = plan.group.active().map_or(0, |operation| operation.id);
    Ok((plan.into_changes(), id))
}

/// The volumes that every restore in this group includes, named or not. If their node is lost, the tasks start on another one, and
/// need all their data there.
pub fn restored_along(view: &View, group: &VolumeGroup) -> BTreeSet<String> {
    if view.node(group.node).is_some_and(|home| home.may_be_up()) {
        return BTreeSet::new();
    }
    let mut used = Members::of(view, group.node, group.names()).used;
    used.retain(|name| group.volume(name).is_some_and(|volume| is_restorable(view, volume)));
    used
}

/// Where the volume's last good backup is.
pub(super) fn backups_of(volume: &GroupVolume) -> BackupPlace {
    let target = volume.backup.target.clone();
    let history = volume.backup.history;
    BackupPlace {
        volume: volume.name.clone(),
        target,
        repository: volume.repository(),
        history,
        ..BackupPlace::default()
    }
}

impl GroupPlan<'_> {
    /// An operation that begins now.
    pub(super) fn operation(&self, kind: OperationKind, to: NodeId) -> VolumeOperation {
        VolumeOperation {
            id: self.new_id(u128::MAX),
            kind,
            from: self.group.hostname.clone(),
            to,
            started_at: self.now,
            data_at: Timestamp::NEVER,
            backups: Vec::new(),
            automatic: false,
            ended_at: Timestamp::NEVER,
            error: String::new(),
        }
    }

    /// Gives the operation's first order, in place of any copy or backup.
    pub(super) fn begin(&mut self, operation: VolumeOperation) {
        self.drop_open_copies();
        self.end_routine(&format!("it was interrupted by a {}", operation.kind));
        let (step, node) = match operation.kind {
            OperationKind::Move => (VolumeStep::Presend, self.group.node),
            OperationKind::Failover => (VolumeStep::Stop, self.group.node),
            OperationKind::Restore => (VolumeStep::Download, operation.to),
        };
        let copy =
            self.group.whole_copies().find(|copy| step == VolumeStep::Presend && copy.node == operation.to);
        let data_at = copy.map_or(operation.data_at, |copy| copy.taken_at);
        self.group.operation = Some(operation);
        self.group.order = None;
        self.group.order = Some(VolumeOrder { data_at, ..self.order(step, node) });
    }

    /// How much a failover to a copy of this time loses, counted until the node went down.
    pub(super) fn loss(&self, taken_at: Timestamp) -> std::time::Duration {
        match self.home() {
            Some(home) if !home.may_be_up() => home.status.since.since(taken_at),
            _ => self.now.since(taken_at),
        }
    }

    /// Why the volumes cannot move.
    pub(super) fn why_unmovable(&self) -> Option<String> {
        if let Some(reason) = behind_copy(self.view, &self.group) {
            return Some(reason.to_string());
        }
        let staying = Vec::from_iter(
            self.group.volumes.iter().filter_map(|volume| Some((volume, self.why_it_stays(volume)?))),
        );
        let do_all_stay = staying.len() == self.group.volumes.len();
        let (GroupVolume { name, directory, .. }, why) = staying
            .into_iter()
            .find(|(volume, _)| do_all_stay || self.members.used.contains(&volume.name))?;
        Some(format!(
            "volume {name} is {directory} on {}, and {why}: see \"Directories of the host\" in docs/volumes.md",
            self.group.hostname
        ))
    }

    fn asked_to_recover(&mut self, volume: &str) -> Result<(), String> {
        let operation = self.needs_recovery().then(|| self.recovery()).flatten();
        let operation = operation
            .ok_or_else(|| format!("volume {volume} cannot be recovered now: see \"skep doctor\""))?;
        self.begin(VolumeOperation { automatic: true, ..operation });
        Ok(())
    }

    fn asked_to_give_up(&mut self, volume: &str) -> Result<(), String> {
        let records: Vec<_> = self.view.volumes_named(volume, Some(self.group.node)).collect();
        if let Some(home) = self.home() {
            let is_lost = records.iter().any(|record| is_missing(home, record)) || !home.has_volume(volume);
            if home.may_be_up() && !is_lost {
                return Err(format!("volume {volume} is on {}, which is not down", self.group.hostname));
            }
            // A node that is down cannot report the volume's end, so it would still attract tasks.
            if !home.may_be_up() {
                let mut node = Node::clone(home);
                node.description.remove_volume(volume);
                self.changes.push(Change::Update(node.into()));
            }
        }
        let is_single_file = |record: &Volume| is_single_file(self.view, record);
        let given_up =
            records.iter().map(|record| match record.directory.is_empty() || is_single_file(record) {
                true => Change::Remove { key: ObjectKey::Volume(record.id), version: record.meta.version },
                false => Change::Update(record.given_up().into()),
            });
        self.changes.extend(Vec::from_iter(given_up));
        self.group.volumes.retain(|member| member.name != volume);
        Ok(())
    }

    fn asked_to_keep(&mut self, volume: &str) -> Result<(), String> {
        self.check_present(volume)?;
        if behind_copy(self.view, &self.group).is_none() {
            return Err(format!(
                "volume {volume} is not behind any of its copies, so there is nothing to decide"
            ));
        }
        let group = &self.group;
        let ahead = group.volumes.iter().flat_map(|member| copies_ahead(self.view, group, &member.name));
        let is_held = |earlier: &&_| group.all_copies().any(|copy| copy.generations.contains(earlier));
        let overruled =
            ahead.flat_map(|copy| &copy.generations).chain(group.overruled.iter().filter(is_held));
        self.group.overruled = Vec::from_iter(BTreeSet::from_iter(overruled.copied()));
        self.group.copied_at = Timestamp::NEVER;
        Ok(())
    }

    fn asked_to_move(&mut self, volume: &str, to: Option<NodeId>) -> Result<(), String> {
        let host = self.group.hostname.clone();
        self.check_present(volume)?;
        if let Some(reason) = self.why_unmovable() {
            return Err(reason);
        }
        if to == Some(self.group.node) {
            return Err(format!("volume {volume} is on {host} already"));
        }
        let users = tasks_using(self.view, self.group.node, &self.group.names());
        if let Some(spec) =
            users.iter().filter(|task| task.slot == 0).find_map(|task| self.view.task_spec(task))
        {
            return Err(format!(
                "the global service {} uses volume {volume} on {host}, and cannot follow it",
                spec.name
            ));
        }
        let to = match to {
            Some(to) => self.check_destination(to)?,
            None => self.best_destination(None).ok_or_else(|| self.why_no_destination(volume))?,
        };
        self.begin(self.operation(OperationKind::Move, to));
        Ok(())
    }

    fn asked_to_fail_over(&mut self, volume: &str, to: Option<NodeId>, force: bool) -> Result<(), String> {
        // A copy that is ahead loses less than the volume, however old it is. Another one must not be taken in its place.
        let ahead =
            self.group.volumes.iter().flat_map(|member| copies_ahead(self.view, &self.group, &member.name));
        let ahead = ahead.filter(|copy| to.is_none_or(|to| to == copy.node));
        let ahead = ahead.max_by_key(|copy| (copy.taken_at, self.is_there(copy.node))).map(|copy| copy.node);
        if ahead.is_some() && !force && has_running_task(self.view, &self.group) {
            return Err(format!(
                "a task has gone on with volume {volume}, and the copy lacks what it has written since: add --force to use the copy \
                 anyway, or run \"skep volume keep {volume}\""
            ));
        }
        let to = to.or(ahead);
        let force = force || ahead.is_some();
        if self.is_there(self.group.node) && !force {
            let host = &self.group.hostname;
            return Err(format!(
                "volume {volume} is on {host}, which is not down: \"skep volume move {volume}\" moves it without losing anything. \
                 If {host} has only just failed, wait a few seconds. If only its data is lost, add --force"
            ));
        }
        let Some(any) = usable_copies(self.view, &self.group, volume).max_by_key(|copy| copy.taken_at) else {
            return Err(format!(
                "volume {volume} has no copy on another node; if it has a backup, run \"skep volume restore {volume}\""
            ));
        };
        let to = self.check_destination(to.or_else(|| Some(self.newest_copy()?.1)).unwrap_or(any.node))?;
        let copy = self.group.whole_copies().find(|copy| copy.node == to && copy.has(volume));
        let data_at =
            copy.ok_or_else(|| format!("{} has no copy of volume {volume}", self.hostname(to)))?.taken_at;
        if let Some(limit) =
            self.members.policy().max_loss.filter(|limit| !force && self.loss(data_at) > *limit)
        {
            return Err(format!(
                "the copy on {} lacks up to {} of writes, which is more than max_loss ({}): add --force to use it anyway",
                self.hostname(to),
                rounded(self.loss(data_at)),
                rounded(limit)
            ));
        }
        self.begin(VolumeOperation { data_at, ..self.operation(OperationKind::Failover, to) });
        Ok(())
    }

    fn asked_to_restore(
        &mut self,
        place: &BackupPlace,
        data_at: Timestamp,
        others: &[String],
        found: &[BackupPlace],
        chosen: Option<NodeId>,
    ) -> Result<(), String> {
        let mut to = self.group.node;
        let mut backups = vec![place.clone()];
        let mut others: BTreeSet<&String> = others.iter().filter(|name| **name != place.volume).collect();
        let is_lost = !self.is_there(to);
        if let Some(chosen) = chosen.filter(|chosen| *chosen != to) {
            let is_left = |member: &&GroupVolume| {
                !is_lost && member.name != place.volume && !others.contains(&member.name)
            };
            if let Some(left) = self.used().find(is_left) {
                return Err(format!(
                    "its tasks also need volume {} on the other node: name that too, or use --as",
                    left.name
                ));
            }
            to = self.check_destination(chosen)?;
        } else if is_lost {
            to = self.best_destination(None).ok_or_else(|| self.why_no_destination(&place.volume))?;
        }
        let needed = restored_along(self.view, &self.group);
        for member in self.group.volumes.iter().filter(|member| member.name != place.volume) {
            if member.backup.is_dump && others.contains(&member.name) {
                return Err(format!(
                    "the backups of volume {} are dumps: load one with \"skep backup cat\"",
                    member.name
                ));
            }
            if others.remove(&member.name) || needed.contains(&member.name) {
                let target =
                    if member.backup.target.is_empty() { &place.target } else { &member.backup.target }
                        .clone();
                let usual = BackupPlace { target, until: place.until, ..backups_of(member) };
                backups.push(found.iter().find(|own| own.volume == member.name).cloned().unwrap_or(usual));
            }
        }
        if let Some(other) = others.first() {
            return Err(format!(
                "no task mounts {other} together with {}: check the name, or restore them one by one",
                place.volume
            ));
        }
        self.begin(VolumeOperation { data_at, backups, ..self.operation(OperationKind::Restore, to) });
        Ok(())
    }

    fn asked_to_back_up(&mut self, volume: &str, target: &str) -> Result<(), String> {
        self.check_present(volume)?;
        if let Some(reason) = unfit_for_backup(self.view, &self.group) {
            return Err(reason.to_string());
        }
        let is_running = |name: &str| {
            self.group.order.iter().flat_map(|order| &order.backups).any(|place| place.volume == name)
        };
        let mut volumes = self.group.volumes.clone();
        // Those that have backups too are saved from the same snapshot.
        for member in &mut volumes {
            let policy = self.members.backup(&member.name);
            if member.name == volume
                || policy.is_some()
                || (member.backup != Default::default() && self.members.used.contains(&member.name))
                || is_running(&member.name)
            {
                let wanted =
                    if target.is_empty() { policy.map_or("", |policy| &policy.target) } else { target };
                match super::health::usable_target(self.view, wanted) {
                    Ok(target) => member.backup.requested.clone_from(&target.name),
                    Err(reason) if member.name == volume => return Err(reason),
                    Err(_) => {}
                }
            }
        }
        self.group.volumes = volumes;
        Ok(())
    }

    fn asked_to_cancel(&mut self, volume: &str) -> Result<(), String> {
        if self.group.step() == Some(VolumeStep::Backup) {
            self.drop_open_copies();
            self.end_routine("it was cancelled");
            return Ok(());
        }
        let kind = self
            .group
            .active()
            .ok_or_else(|| format!("volume {volume} is not being moved, saved or restored"))?
            .kind;
        if matches!(self.group.step(), Some(VolumeStep::Promote | VolumeStep::Install)) {
            return Err(format!(
                "the {kind} of volume {volume} is at its last step, and cannot be cancelled any more"
            ));
        }
        self.end_operation("it was cancelled".into());
        Ok(())
    }

    fn check_present(&self, volume: &str) -> Result<(), String> {
        let host = &self.group.hostname;
        match self.home().filter(|home| home.may_be_up()) {
            Some(home) if home.has_volume(volume) => Ok(()),
            Some(_) => Err(format!("volume {volume} does not exist on {host} yet")),
            None => Err(format!(
                "volume {volume} is on {host}, which is down: \"skep volume failover\" uses a copy, and \"skep volume restore\" a backup"
            )),
        }
    }

    fn check_destination(&self, to: NodeId) -> Result<NodeId, String> {
        match self.verdicts().remove(&to) {
            Some(Ok(_)) => Ok(to),
            Some(Err(reason)) => Err(format!("node {} {reason}", self.hostname(to))),
            None => Err(format!("node {} is not another node of the swarm", self.hostname(to))),
        }
    }

    /// Says why no other node can take the volume.
    pub(super) fn why_no_destination(&self, volume: &str) -> String {
        let refused = self.verdicts().into_iter().filter_map(|(node, verdict)| Some((node, verdict.err()?)));
        let reasons: Vec<_> =
            refused.take(3).map(|(node, reason)| format!("{} {reason}", self.hostname(node))).collect();
        if reasons.is_empty() {
            format!("the swarm has no other node for volume {volume}")
        } else {
            format!("no other node can take volume {volume}: {}", reasons.join("; "))
        }
    }
}
