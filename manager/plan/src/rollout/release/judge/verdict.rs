//! Says what has happened to the wanted release of a service.
//!
//! A release that replaces tasks passes or fails with its rolling update, which counts failures by Docker's rules. One that
//! replaces none, such as a first deployment, gets several attempts: what it needs may be starting too.

use std::sync::Arc;

use skep_model::{
    Redactable, Release, ReleaseCause, ReleaseEvent, ReleaseState, RestartCondition, RunResult, ScaleReset,
    Service, Task, TaskMessageKind, TaskState, Timestamp, limits,
};
use skep_store::View;

use super::proof::{ended_early, first_monitor_time, has_lasted};
use super::rollout::failure_of;
use crate::orchestration::runs::result_of_run;
use crate::placement::scheduler::{awaits_other_release, unmet_dependency};
use crate::restarts::supervisor::gave_up;
use crate::rollout::release::fallback::{is_unproven, is_updating, replaces_proven};
use crate::rollout::release::is_migration;
use crate::rollout::update::Staleness;
use crate::rounds::reconciler::Plan;

pub(crate) struct Verdict<'v> {
    pub(crate) event: ReleaseEvent,
    pub(crate) error: Redactable,
    /// The task whose last attempt has failed, if no update has dealt with that.
    pub(crate) task: Option<&'v Task>,
}

impl Verdict<'_> {
    fn failed(error: Redactable) -> Self {
        Self { event: ReleaseEvent::Failed, error, task: None }
    }
}

impl From<ReleaseEvent> for Verdict<'_> {
    fn from(event: ReleaseEvent) -> Self {
        Self { event, error: Redactable::default(), task: None }
    }
}

#[derive(Clone, Copy)]
pub(crate) struct Judge<'v> {
    pub(crate) view: &'v View,
    pub(crate) service: &'v Service,
    pub(crate) release: &'v Release,
}

impl<'v> Judge<'v> {
    /// What has happened to the release: the verdict of its tasks, or else why there is none yet.
    pub(crate) fn observe(self, now: Timestamp, plan: &mut Plan) -> Verdict<'v> {
        if let Some(verdict) = self.verdict(now, plan) {
            verdict
        } else if self.is_blocked() {
            ReleaseEvent::Blocked.into()
        } else if self.service.spec.schedule.is_some() {
            // Nobody would wait for its next run.
            ReleaseEvent::Passed.into()
        } else if self.has_never_been_healthy() {
            ReleaseEvent::NeverHealthy.into()
        } else {
            ReleaseEvent::Unblocked.into()
        }
    }

    /// What its own steps and tasks say. None while they have not decided it.
    pub(crate) fn verdict(self, now: Timestamp, plan: &mut Plan) -> Option<Verdict<'v>> {
        let Self { view, service, release } = self;
        if let Some(steps) = service.failed_steps() {
            return Some(Verdict::failed(steps.summary()));
        }
        if let Some(update) = service.update.as_deref().filter(|update| update.state.is_paused()) {
            return Some(Verdict::failed(update.message.clone()));
        }
        if let Some(error) = self.missed_deadline(now, plan) {
            return Some(Verdict::failed(error));
        }
        if self.runs_steps() || is_updating(view, service) {
            return None;
        }
        let has_proven_tasks = service.proven != 0
            && !is_unproven(view, service)
            && !release.adds_replicas
            && !self.is_down_after_failure(now, plan);
        if has_proven_tasks || service.is_finished() {
            return Some(ReleaseEvent::Passed.into());
        }
        if service.spec.schedule.is_some() {
            return None;
        }
        if self.replicas() == 0 {
            // A rollback leads to what has served before. The release that it leaves must not stand in at the next start.
            let is_rollback = release.cause == ReleaseCause::Rollback && service.proven != 0;
            return Some(if is_rollback { ReleaseEvent::Passed } else { ReleaseEvent::NothingToRun }.into());
        }
        let has_passed = if service.spec.mode.is_job() {
            match result_of_run(view, service) {
                Some((RunResult::Succeeded, _)) => true,
                Some((_, error)) => return Some(Verdict::failed(error)),
                None => {
                    let last = service.runs.as_ref().and_then(|runs| runs.last_run());
                    if let Some(stopped) = last
                        && service.is_between_runs()
                    {
                        return Some(Verdict::failed(stopped.message.clone()));
                    }
                    false
                }
            }
        } else {
            let was_updated = service.update.as_ref().is_some_and(|update| update.failures < update.slots);
            was_updated || self.all_have_lasted(now, plan)
        };
        if has_passed {
            return Some(ReleaseEvent::Passed.into());
        }
        let task = self.last_failed_attempt()?;
        let error = Redactable::of(&failure_of(task).error).after(&format!("task {} failed: ", task.id));
        Some(Verdict { task: Some(task), ..Verdict::failed(error) })
    }

    /// Whether something keeps it from starting its tasks, so that the proven release has to stand in.
    pub(crate) fn is_blocked(self) -> bool {
        let Self { view, service, release } = self;
        let is_held = service.update.as_ref().is_some_and(|update| update.held || update.is_trial());
        // A stop proves nothing, so the update goes on at the start.
        let is_stopped = service.has_open_update() && self.replicas() == 0;
        if self.runs_steps() || is_held || is_stopped {
            return true;
        }
        if service.spec.schedule.is_some() {
            return awaits_other_release(view, service);
        }
        // A deployment starts no stopped service while one that it depends on may still fail.
        let is_to_be_started = service.spec.mode.replicas() == Some(0);
        if is_to_be_started && awaits_other_release(view, service) {
            return true;
        }
        if unmet_dependency(view, service.id, service.spec_version, &service.spec).is_none() {
            return false;
        }
        // If nothing runs and its dependencies are merely starting, the proven release would have to wait too.
        is_updating(view, service)
            || (release.cause == ReleaseCause::Update && awaits_other_release(view, service))
    }

    /// Whether it brings back the proven spec after a failed release, and no task shows that this still works. That release may have
    /// ruined the data.
    fn is_down_after_failure(self, now: Timestamp, plan: &mut Plan) -> bool {
        let Self { view, service, release } = self;
        let previous = service.releases.earlier.last();
        let monitor = first_monitor_time(view, service);
        release.cause == ReleaseCause::Update
            && previous.is_some_and(|previous| previous.state == ReleaseState::Failed)
            && !service.spec.mode.is_job()
            && self.replicas() > 0
            && !view.wanted_tasks(service.id).any(|task| has_lasted(view, task, monitor, now, plan))
    }

    /// Says so if a task is left running beyond its deadline. That halts nothing: the task may be converting data, which the proven
    /// release must not get meanwhile. If it becomes ready after all, the release is proven.
    fn missed_deadline(self, now: Timestamp, plan: &mut Plan) -> Option<Redactable> {
        let Self { view, service, .. } = self;
        if view.task_counts(service.id).overdue == 0 {
            return None;
        }
        let mut overdue = view
            .wanted_tasks(service.id)
            .filter(|task| task.is_overdue() && task.spec_version == service.spec_version);
        let task = overdue.find(|task| {
            // A health check may have given up early. Without a proven release, it may also be waiting for its peers.
            task.status.message.kind() == TaskMessageKind::NotReady
                || (replaces_proven(view, task)
                    && plan.has_passed(task.status.at, service.spec.time_to_be_ready(), now))
        })?;
        let why = if replaces_proven(view, task) {
            "it has written to its data. To wait for it, deploy the same file again"
        } else {
            "no earlier release could serve. If it needs more time, give it a start_period"
        };
        let text = Redactable::of(&task.status.message).after(&format!("task {} is ", task.id));
        Some(text.before(&format!("; it is left running, because {why}")))
    }

    fn runs_steps(self) -> bool {
        self.service.pre_start.as_ref().is_some_and(|steps| steps.is_running())
    }

    /// The number of slots in which it has to prove itself.
    fn replicas(self) -> u64 {
        let releases = &self.service.releases;
        let replicas = match releases.scale_reset() {
            ScaleReset::Pending => releases.replicas,
            _ => self.service.spec.mode.replicas(),
        };
        replicas.unwrap_or_else(|| self.view.task_counts(self.service.id).slots.into())
    }

    /// Whether each slot has a task that has run for the monitor time, or has ended well.
    fn all_have_lasted(self, now: Timestamp, plan: &mut Plan) -> bool {
        let Self { view, service, .. } = self;
        let counts = view.task_counts(service.id);
        let has_ended_well = |task: &Arc<Task>| task.status.state == TaskState::Complete && self.may_exit();
        // A script that is started again after each run is seldom seen running.
        let follows_good_run = |task: &Arc<Task>| {
            let replaced = task.restarts.as_ref().and_then(|history| view.task(history.replaces?));
            replaced.is_some_and(|old| old.spec_version == task.spec_version && has_ended_well(old))
        };
        let is_full = u64::from(counts.running + counts.complete) >= self.replicas();
        let is_script = || {
            view.retired_tasks(service.id).next().is_some()
                && view.wanted_tasks(service.id).next().is_some_and(follows_good_run)
        };
        if u64::from(counts.slots) < self.replicas() || !(is_full || is_script()) {
            return false;
        }
        // Only its exit code says whether a migration works.
        let must_end = is_migration(view, &service.spec);
        let monitor = first_monitor_time(view, service);
        view.wanted_tasks(service.id).all(|task| {
            has_ended_well(task)
                || follows_good_run(task)
                || (!must_end && has_lasted(view, task, monitor, now, plan))
        })
    }

    /// Whether an exit with code 0 is no failure.
    fn may_exit(self) -> bool {
        let spec = &self.service.spec;
        spec.task.restart.condition != RestartCondition::Any || !spec.uses_ingress()
    }

    /// A failed task with which the release has used up its attempts, or which its restart policy does not replace.
    fn last_failed_attempt(self) -> Option<&'v Task> {
        let Self { view, service, release } = self;
        let is_job = service.spec.mode.is_job();
        let must_end = is_job || is_migration(view, &service.spec);
        let staleness = Staleness::new(view, service);
        let is_last = |task: &&Arc<Task>| {
            let attempts_max = match task.status.state {
                TaskState::Rejected if !task.was_turned_away() => limits::RELEASE_REJECTIONS_MAX,
                TaskState::Failed if !task.was_killed_with_host() => limits::RELEASE_FAILURES_MAX,
                TaskState::Complete if !self.may_exit() => limits::RELEASE_FAILURES_MAX,
                _ => {
                    return task.status.state != TaskState::Complete
                        && task.is_wanted()
                        && gave_up(view, task);
                }
            };
            if task.is_wanted() && gave_up(view, task) {
                return true;
            }
            // A job with a limit of attempts gets them all.
            let has_own_limit = is_job && service.spec.task.restart.attempts_max > 0;
            let attempts = task.restarts.as_ref().map_or(0, |history| history.attempts).saturating_add(1);
            task.spec_version >= release.number
                && attempts >= attempts_max
                && !has_own_limit
                && (must_end || ended_early(view, task, first_monitor_time(view, service)))
        };
        let ended = view.service_unsettled(service.id).chain(view.failed_tasks(service.id));
        ended.filter(is_last).find(|task| !staleness.is_stale(task)).map(|task| &**task)
    }

    fn has_never_been_healthy(self) -> bool {
        let Self { view, service, .. } = self;
        service.spec.conventions().waits_for_health
            && !is_unproven(view, service)
            && view.task_counts(service.id).wanted > 0
            && view
                .wanted_tasks(service.id)
                .all(|task| task.status.message.kind() == TaskMessageKind::NeverHealthy)
            && !crate::rollout::update::may_have_stale_tasks(view, service)
    }
}
