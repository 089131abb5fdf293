//! Says how well a volume is protected, and what is wrong.

use std::sync::Arc;
use std::time::Duration;

use skep_model::{
    BackupTarget, Check, Finding, GroupVolume, OperationKind, Schedule, Ticks, Timestamp, Volume,
    VolumeGroup, VolumeOperation, VolumeStep,
};
use skep_store::View;

use super::group_plan::GroupPlan;
use super::holders::{behind_copy, copies_ahead, usable_copies};
use super::planner::{is_restorable, is_saved};

/// A late backup is reported when the next one is due, within these bounds.
const BACKUP_GRACE_MIN: Duration = Duration::from_secs(300);
const BACKUP_GRACE_MAX: Duration = Duration::from_secs(3600);
/// How long an operation waits for a job before that is reported.
const JOB_WAIT_REPORTED: Duration = Duration::from_secs(60);
/// How late a copy may be, in addition to two periods.
const COPY_GRACE: Duration = Duration::from_secs(60);

/// The policy of one volume, and how it is kept.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Protection {
    /// The schedule of its backups; empty if it has none.
    pub schedule: String,
    /// The time of its last backup; never if it has none, or the swarm no longer has that target.
    pub backed_up_at: Timestamp,
    /// How far back a recovery from backups may take it. That is earlier if another volume of its tasks lacks the last snapshot.
    pub recovery_point: Timestamp,
    /// When its next backup is or was due.
    pub backup_due_at: Timestamp,
    pub copies_wanted: u32,
    pub copy_period: Duration,
    pub auto_failover: bool,
    pub problems: Vec<Finding>,
}

/// The state of one volume of a group.
pub fn protection(view: &View, now: Timestamp, group: &VolumeGroup, volume: &GroupVolume) -> Protection {
    let plan = GroupPlan::new(view, now, group.clone());
    let policy = plan.members.policy();
    let backup = plan.members.backup(&volume.name);
    let backup_due_at = backup.and_then(|backup| plan.scheduled(volume, backup)).unwrap_or_default();
    let about =
        |topic: &str, finding: Finding| finding.about(format!("{topic}-{}", volume.slot)).on([group.node]);
    let copies = group.copies.iter().map(|copy| copy.node);
    let problems = [
        plan.stuck(&volume.name).map(|finding| about("placement", finding)),
        plan.waiting_problem(&volume.name).map(|finding| about("waiting", finding)),
        plan.backup_problem(volume, backup_due_at).map(|finding| about("backup", finding)),
        plan.conflict_problem(&volume.name).map(|finding| about("conflict", finding)),
        plan.copy_problem(&volume.name).map(|finding| about("copies", finding).on(copies)),
        plan.behind_problem(&volume.name).map(|finding| about("behind", finding)),
        plan.period_problem(&volume.name).map(|finding| about("period", finding)),
        plan.freeze_problem(&volume.name).map(|finding| about("freeze", finding)),
        plan.room_problem(&volume.name).map(|finding| about("room", finding)),
    ];
    let leftovers = plan.leftover_problems(&volume.name).map(|finding| about("outdated", finding));
    let problems = problems.into_iter().flatten().chain(leftovers);
    let backed_up_at = if is_saved(view, volume) { volume.backup.restorable_at() } else { Timestamp::NEVER };
    Protection {
        schedule: backup.map(|backup| backup.schedule().to_string()).unwrap_or_default(),
        backed_up_at,
        recovery_point: plan.shared_recovery_point(volume).unwrap_or(backed_up_at),
        backup_due_at,
        copies_wanted: policy.copies,
        copy_period: plan.copy_period(),
        auto_failover: policy.auto_failover,
        problems: problems.map(|finding| finding.at(&volume.name)).collect(),
    }
}

fn backup_grace(schedule: &Schedule, due_at: Timestamp) -> Duration {
    let period = || {
        let ticks = Ticks::of(schedule).ok()?;
        let next = ticks.after(due_at)?;
        Some(ticks.after(next)?.since(next))
    };
    period().map_or(BACKUP_GRACE_MAX, |period| period.clamp(BACKUP_GRACE_MIN, BACKUP_GRACE_MAX))
}

/// What an operation is doing, or how it has ended.
pub fn describe_operation(view: &View, group: &VolumeGroup, operation: &VolumeOperation) -> String {
    let to = view.node(operation.to).map_or("a removed node", |node| &node.description.hostname);
    let from = &operation.from;
    let age = rounded(operation.started_at.since(operation.data_at));
    let awaits_lease = || {
        let is_leased =
            |task: &&Arc<skep_model::Task>| view.task_spec(task).is_some_and(|spec| spec.is_leased());
        view.node(group.node).is_some_and(|home| !home.may_be_up())
            && super::members::tasks_using(view, group.node, &group.names()).iter().any(is_leased)
    };
    if !operation.error.is_empty() {
        return format!("the {} failed: {}", operation.kind, operation.error);
    }
    let source = operation.backups.iter().find_map(|place| place.source_volume());
    match (group.active().and(group.step()), operation.kind) {
        (Some(VolumeStep::Download), _) if let Some(source) = source => format!("copying {source} on {to}"),
        (None, _) if let Some(source) = source => format!("restored on {to}, from volume {source}"),
        (Some(VolumeStep::Presend), _) => format!("copying from {from} to {to}"),
        (Some(VolumeStep::Download), _) => format!("downloading the backup to {to}"),
        (Some(VolumeStep::Stop), OperationKind::Failover) if awaits_lease() => {
            format!("waiting for the lease of {from} to expire")
        }
        (Some(VolumeStep::Stop), _) => {
            match GroupPlan::new(view, operation.started_at, group.clone()).awaited_job() {
                Some((job, command)) => format!("waiting for {job} to finish (to end it: {command})"),
                None => "stopping its tasks".into(),
            }
        }
        (Some(VolumeStep::Send), _) => format!("copying the last changes to {to}"),
        (Some(_), _) => format!("putting it in place on {to}"),
        (None, OperationKind::Move) => format!("moved from {from} to {to}"),
        (None, OperationKind::Failover) => {
            // The old task may have written while the failover waited for it.
            let age = rounded(operation.ended_at.since(operation.data_at));
            let lost = view.nodes().find(|node| node.description.hostname == *from && !node.may_be_up());
            let down_at = lost.map(|node| node.status.since).filter(|at| *at <= operation.ended_at);
            let loss = down_at.map(|at| {
                format!(
                    ", and lacks up to {} of writes from before {from} went down",
                    rounded(at.since(operation.data_at))
                )
            });
            format!(
                "failed over from {from} to {to}, with a copy that was {age} old{}",
                loss.unwrap_or_default()
            )
        }
        (None, OperationKind::Restore) => format!("restored on {to}, from a backup that was {age} old"),
    }
}

/// The target with this name, or the default one, if backups can be written to it.
pub(super) fn usable_target<'v>(view: &'v View, name: &str) -> Result<&'v Arc<BackupTarget>, String> {
    match view.backup_target(name) {
        Some(target) if target.paused => Err(format!(
            "the backup target {0} is paused: run \"skep backup target resume {0}\"",
            target.name
        )),
        Some(target) => Ok(target),
        None if name.is_empty() => {
            Err("the swarm has no backup target: add one with \"skep backup target add\"".into())
        }
        None => Err(format!(
            "there is no backup target {name}: add it with \"skep backup target add --name {name}\""
        )),
    }
}

/// A duration in its two largest units: `45s`, `2m10s`, `3h5m`.
pub(super) fn rounded(time: Duration) -> String {
    let seconds = time.as_secs();
    let units =
        [(seconds / 86_400, "d"), (seconds / 3600 % 24, "h"), (seconds / 60 % 60, "m"), (seconds % 60, "s")];
    let shown = units.into_iter().skip_while(|unit| unit.0 == 0).take(2).filter(|unit| unit.0 > 0);
    let text: String = shown.map(|(count, unit)| format!("{count}{unit}")).collect();
    if text.is_empty() { "0s".into() } else { text }
}

/// What an operator can do for a lost volume whose last backup cannot be restored.
fn way_past_damage(name: &str, host: &str, intact_at: Timestamp) -> String {
    let otherwise = if intact_at == Timestamp::NEVER {
        format!("give up its data with \"{}\"", Volume::command_to_give_up_on(host, name))
    } else {
        format!(
            "go back to the newest intact one with \"skep volume restore --at {} {name}\"",
            intact_at.to_rfc3339()
        )
    };
    format!("check the target with \"skep backup verify {name}\", or {otherwise}")
}

impl GroupPlan<'_> {
    /// The name of the job that keeps the operation from stopping the tasks, and the command that ends it.
    fn awaited_job(&self) -> Option<(&str, String)> {
        let task = self.running_job()?;
        let owner = self.view.owner(task.service)?;
        let command = if self.view.is_one_off(task.service) {
            format!("skep job stop {}", task.id)
        } else if owner.spec.mode.is_job() || owner.id != task.service {
            format!("skep job stop {}", owner.spec.name)
        } else {
            format!("skep stop {}", owner.spec.name)
        };
        Some((&self.view.task_spec(task)?.name, command))
    }

    /// A command whose terminal is long gone may never end by itself.
    fn waiting_problem(&self, name: &str) -> Option<Finding> {
        let operation = self.group.active()?;
        let order = self.group.order.as_ref()?;
        if order.step != VolumeStep::Stop || self.now.since(order.since) < JOB_WAIT_REPORTED {
            return None;
        }
        let (job, command) = self.awaited_job()?;
        let finding =
            Finding::warning(Check::Services, format!("the {} of volume {name} is waiting", operation.kind));
        Some(
            finding
                .cause(format!("{job} still uses the volume"))
                .fix(format!("let it finish, or run \"{command}\"")),
        )
    }

    /// What managers should do by themselves, and cannot.
    fn stuck(&self, name: &str) -> Option<Finding> {
        let last = self.group.operation.as_ref().filter(|last| last.automatic && !last.error.is_empty());
        let error = last.map(|last| last.error.clone());
        let host = &self.group.hostname;
        let (title, cause, fix) = if self.group.active().is_some() || self.members.services.is_empty() {
            return None;
        } else if self.is_drained() {
            let cause = if self.group.draining {
                error?
            } else {
                self.why_unmovable().unwrap_or_else(|| self.why_no_destination(name))
            };
            let fix = format!("fix the cause, or run \"skep node update --availability active {host}\"");
            (format!("volume {name} cannot leave the drained node {host}"), cause, fix)
        } else if self.needs_recovery()
            && let Some(intact_at) = self.group.volume(name).and_then(|volume| volume.backup.intact_at)
        {
            let cause = "its last backup is damaged or missing".to_owned();
            (
                format!("volume {name} was lost with {host}, and is not recovered yet"),
                cause,
                way_past_damage(name, host, intact_at),
            )
        } else if self.needs_recovery() {
            self.way_to_recover(name, error)
        } else {
            let (cause, fix) = match self.failover() {
                Err(cause) => (cause, format!("bring {host} back, or run \"skep volume failover {name}\"")),
                Ok(Some(_)) if self.failed_copy().is_some() => (
                    error?,
                    format!("bring {host} back, or fix the cause; the failover is retried automatically"),
                ),
                Ok(_) => return None,
            };
            (format!("volume {name} does not fail over from {host}"), cause, fix)
        };
        Some(Finding::fault(Check::Services, title).cause(cause).fix(fix))
    }

    /// The title, the cause and the fix for a volume whose node was removed.
    fn way_to_recover(&self, name: &str, error: Option<String>) -> (String, String, String) {
        let host = &self.group.hostname;
        let copy = usable_copies(self.view, &self.group, name).next();
        let obstacle = match (copy, self.newest_copy()) {
            (Some(copy), None) if self.is_there(copy.node) => {
                Some(format!("its copy is on {}, which cannot run the task", self.hostname(copy.node)))
            }
            (Some(copy), None) => Some(format!("its copy is on {}, which is down", self.hostname(copy.node))),
            _ => error.or_else(|| self.destinations().is_empty().then(|| self.why_no_destination(name))),
        };
        let has_backup = self.group.volume(name).is_some_and(|volume| is_restorable(self.view, volume));
        let commands =
            [(copy.is_some(), "failover"), (has_backup, "restore")].into_iter().filter(|(can, _)| *can);
        let commands =
            String::from_iter(commands.map(|(_, verb)| format!("run \"skep volume {verb} {name}\", ")));
        (
            format!("volume {name} was lost with {host}, and is not recovered yet"),
            obstacle.unwrap_or_else(|| {
                "its copies and backups lack the last writes, so you have to choose one".into()
            }),
            format!("{commands}or give up its data with \"{}\"", Volume::command_to_give_up_on(host, name)),
        )
    }

    fn backup_problem(&self, volume: &GroupVolume, due_at: Timestamp) -> Option<Finding> {
        let name = &volume.name;
        let state = &volume.backup;
        let policy = self.members.backup(&volume.name)?;
        let last = match state.restorable_at() {
            Timestamp::NEVER if state.intact_at.is_some() => "none is known to be intact".to_owned(),
            Timestamp::NEVER => "it has never been backed up".to_owned(),
            _ if !is_saved(self.view, volume) => {
                format!("the last one is in the removed target {}", state.target)
            }
            at => format!("the last good one is {} old", rounded(self.now.since(at))),
        };
        let again = format!("fix the cause, then wait for the retry or run \"skep backup now {name}\"");
        let finding = if let Err(reason) = usable_target(self.view, &policy.target) {
            Finding::fault(Check::Services, format!("volume {name} gets no backups; {last}")).cause(reason)
        } else if state.failures > 0 {
            Finding::fault(Check::Services, format!("the backup of volume {name} failed; {last}"))
                .cause(&state.error)
        } else if self.now.since(due_at) > backup_grace(&policy.schedule(), due_at) {
            Finding::warning(Check::Services, format!("the backup of volume {name} is overdue; {last}"))
                .cause(self.delay())
        } else if !state.error.is_empty() {
            let finding =
                Finding::warning(Check::Services, format!("old backups of volume {name} are not removed"));
            return Some(
                finding.cause(&state.error).fix("fix the cause; the next scheduled backup checks again"),
            );
        } else {
            return None;
        };
        Some(finding.fix(again))
    }

    fn conflict_problem(&self, name: &str) -> Option<Finding> {
        let (chosen, ignored) = self.members.conflicting_backups(name)?;
        let chosen = &chosen.spec.name;
        let ignored = &ignored.spec.name;
        let finding = Finding::warning(
            Check::Services,
            format!("the backup settings of {ignored} do not apply to volume {name}"),
        )
        .cause(format!("it shares the volume with {chosen}, whose settings are used"))
        .fix(format!("give the volume one \"backup\" of its own, or remove that of {ignored}"));
        Some(finding)
    }

    /// Reports a volume that lacks writes which one of its copies has, unless an operation is already changing its data.
    fn behind_problem(&self, name: &str) -> Option<Finding> {
        let ahead = copies_ahead(self.view, &self.group, name).into_iter();
        let copy = ahead.max_by_key(|copy| copy.taken_at)?;
        if self.group.active().is_some() {
            return None;
        }
        let host = &self.group.hostname;
        let holder = self.hostname(copy.node);
        let age = rounded(self.now.since(copy.taken_at));
        let finding = Finding::fault(Check::Services, format!("volume {name} is behind its copy on {holder}, so no new task starts on it"))
            .cause(format!("the copy is {age} old, and has writes that {host} lacks: was its disk rolled back?"))
            .fix(format!(
                "use the copy with \"skep volume failover {name}\", or the volume with \"skep volume keep {name}\"; the other is set aside"
            ));
        Some(finding)
    }

    fn copy_problem(&self, name: &str) -> Option<Finding> {
        let policy = self.members.policy();
        if let Some(volume) = self.used().find(|volume| volume.name == name && !volume.directory.is_empty())
            && policy.copies > 0
            && !policy.auto_failover
        {
            let finding = Finding::warning(
                Check::Services,
                format!("volume {name} has no copies, so its task cannot fail over"),
            );
            return Some(
                finding
                    .cause(format!("it is the directory {}", volume.directory))
                    .fix("use a named volume in its place")
                    .advice(),
            );
        }
        let wanted = policy.copies as usize;
        let limit = self.copy_period().saturating_mul(2) + COPY_GRACE;
        let is_fresh = |copy: &&skep_model::VolumeCopy| {
            self.now.since(copy.taken_at) <= limit && self.is_there(copy.node)
        };
        let fresh = self.group.whole_copies().filter(is_fresh).count();
        let failed =
            self.group.copies.iter().find(|copy| !copy.error.is_empty() || !self.is_there(copy.node));
        let is_first = self.group.copied_at == Timestamp::NEVER
            || (self.group.copies.len() >= wanted
                && self.now.since(self.group.copied_at) <= limit
                && (self.group.order.is_some() || self.group.extra_copy.is_some()));
        let cause = match failed {
            _ if fresh >= wanted || self.group.active().is_some() => return None,
            _ if behind_copy(self.view, &self.group).is_some() => return None,
            Some(copy) if self.view.node(copy.node).is_none() => "a node with a copy was removed".into(),
            Some(copy) if !self.is_there(copy.node) => format!("node {} is down", self.hostname(copy.node)),
            Some(copy) => copy.error.clone(),
            None if is_first && self.is_there(self.group.node) => return None,
            None if self.group.copies.len() < wanted && self.is_there(self.group.node) => {
                "too few other nodes can run its task; each copy needs one".into()
            }
            None => self.delay(),
        };
        let newest =
            usable_copies(self.view, &self.group, name).map(|copy| self.now.since(copy.taken_at)).min();
        let age = newest.map(|age| format!("; the newest is {} old", rounded(age))).unwrap_or_default();
        let title = format!("volume {name} has {fresh} of {wanted} up-to-date copies{age}");
        Some(
            Finding::warning(Check::Services, title)
                .cause(cause)
                .fix("fix the cause; copying is retried automatically"),
        )
    }

    fn leftover_problems<'a>(&'a self, name: &'a str) -> impl Iterator<Item = Finding> + 'a {
        let failed = self.group.leftovers.iter().filter(|order| !order.report.error.is_empty());
        failed.filter(move |order| order.volumes.iter().any(|volume| volume == name)).map(move |order| {
            let title = format!("{} still has an outdated volume {name}", self.hostname(order.node));
            let fix = "fix the cause; the node then renames the volume";
            Finding::warning(Check::Services, title).cause(&order.report.error).fix(fix)
        })
    }

    /// Why copies and backups are late.
    fn delay(&self) -> String {
        let host = &self.group.hostname;
        match self.group.step() {
            _ if !self.is_there(self.group.node) => format!("its node {host} is down"),
            _ if behind_copy(self.view, &self.group).is_some() => "it is behind its copy".into(),
            Some(VolumeStep::Backup) => "a backup is still in progress".into(),
            _ => "a copy is still in progress".into(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_are_shown_in_two_units() {
        let shown = [0, 45, 130, 3600, 11_130, 90_061].map(|seconds| rounded(Duration::from_secs(seconds)));
        assert_eq!(shown, ["0s", "45s", "2m10s", "1h", "3h5m", "1d1h"]);
    }

    #[test]
    fn a_frequent_backup_is_overdue_sooner() {
        for (cron, minutes) in [("@every 10s", 5), ("*/15 * * * *", 15), ("@daily", 60)] {
            let schedule = Schedule { cron: cron.into(), ..Schedule::default() };
            assert_eq!(backup_grace(&schedule, Timestamp::from_nanos(1)), Duration::from_mins(minutes));
        }
    }
}
