//! The result of an update in one slot.

use std::sync::Arc;
use std::time::Duration;

use skep_model::{RestartCondition, Service, Task, TaskState, TaskStatus, Timestamp};
use skep_store::View;

use super::proof::ended_early;
use crate::rollout::release::is_migration;
use crate::rollout::update::Staleness;

/// What happened in a slot since an update gave it the new spec. It is derived from the current task and
/// those that it replaced, so nothing extra has to be stored.
#[derive(Clone, Copy, Debug)]
pub(crate) struct SlotResult<'a> {
    pub(crate) newest: &'a Arc<Task>,
    /// The first task with the new spec that ended too early.
    pub(crate) failure: Option<&'a Arc<Task>>,
    /// When its first task started to run, or ended; none until then.
    pub(crate) settled_at: Option<Timestamp>,
    /// Whether the update waits for this slot before it continues with others. It does not if the previous
    /// task was not running either.
    pub(crate) holds_up: bool,
    /// The last task with an older spec, if it still exists.
    pub(crate) before: Option<&'a Arc<Task>>,
}

impl<'a> SlotResult<'a> {
    /// The slot's tasks with the new spec, newest first.
    pub(crate) fn tasks(&self, view: &'a View) -> impl Iterator<Item = &'a Arc<Task>> {
        let all =
            std::iter::successors(Some(self.newest), |task| view.task(task.restarts.as_ref()?.replaces?));
        all.take_while(|task| self.before.is_none_or(|before| before.id != task.id))
    }

    /// Examines the slot of this task, which has the new spec. None if the task did not come from an update, unless
    /// `with_added` is set and the slot began with a release that is newer than the proven one. Versions tell that, not times: the
    /// leader may have changed, and its clock with it.
    ///
    /// A task has failed if it ended before it ran, or within `monitor` after it started to run. Tasks of
    /// earlier updates that already match the current spec also count, but not their failures. An update can
    /// thus continue after a change of its settings.
    pub(crate) fn of(
        view: &'a View,
        service: &Service,
        staleness: &Staleness<'_>,
        newest: &'a Arc<Task>,
        monitor: Duration,
        with_added: bool,
    ) -> Option<Self> {
        let mut result = Self { newest, failure: None, settled_at: None, holds_up: true, before: None };
        let mut task = newest;
        // Only its exit code says whether a migration works.
        let must_end = is_migration(view, &service.spec);
        let monitor = if must_end { Duration::MAX } else { monitor };
        // A rotation that leaves its tasks as they are gives an open release another spec version.
        let wanted = &service.releases.wanted;
        let first_version = if wanted.state.is_open() { wanted.number } else { service.spec_version };
        loop {
            let ended_at =
                (task.status.state.is_ended() && !task.was_turned_away()).then_some(task.status.at);
            let started_at = if must_end { None } else { running_at(&task.timeline) };
            // The loop goes back in time, so the first task with the new spec has the last word.
            result.settled_at = started_at.or(ended_at).or(result.settled_at);
            let is_own = task.spec_version >= first_version || (must_end && task.is_wanted());
            if is_own && ends_too_early(view, service, task, monitor) {
                result.failure = Some(task);
            }
            let Some(replaced) = task.restarts.as_ref().and_then(|history| history.replaces) else {
                return (with_added && task.spec_version > service.proven).then_some(result);
            };
            match view.task(replaced) {
                Some(before) if !staleness.is_stale(before) => task = before,
                Some(before) => {
                    result.before = Some(before);
                    // A task that has exited cannot take over from one that serves.
                    let serves = before.is_wanted() && before.status.state == TaskState::Running;
                    if serves
                        && task.status.state == TaskState::Complete
                        && task.spec_version == service.spec_version
                    {
                        result.failure = Some(task);
                    }
                    result.holds_up = ran_until(&before.status, &before.timeline, task.meta.created_at);
                    return Some(result);
                }
                None => {
                    let record = view.task_record(replaced);
                    // Without a record, assume that it ran.
                    result.holds_up = record.is_none_or(|record| {
                        ran_until(&record.status, &record.timeline, task.meta.created_at)
                    });
                    return Some(result);
                }
            }
        }
    }
}

/// When the task started to run.
pub(super) fn running_at(timeline: &[(TaskState, Timestamp)]) -> Option<Timestamp> {
    timeline.iter().find(|step| step.0 == TaskState::Running).map(|step| step.1)
}

/// Whether the task ran and had not ended by itself before `moment`.
fn ran_until(status: &TaskStatus, timeline: &[(TaskState, Timestamp)], moment: Timestamp) -> bool {
    let by_itself = matches!(status.state, TaskState::Complete | TaskState::Failed | TaskState::Rejected);
    running_at(timeline).is_some() && !(by_itself && status.at <= moment)
}

/// Whether the task failed within the monitor time. If tasks are meant to run forever, a successful exit is a
/// failure too.
fn ends_too_early(view: &View, service: &Service, task: &Task, monitor: Duration) -> bool {
    let failed = match task.status.state {
        TaskState::Failed | TaskState::Rejected => true,
        TaskState::Complete => service.spec.task.restart.condition == RestartCondition::Any,
        _ => false,
    };
    failed && !task.is_blameless() && ended_early(view, task, monitor)
}
