//! How far the wanted release has come, and which release a new task therefore gets.

use std::sync::Arc;

use skep_model::{Service, ServiceRelease, ServiceSpec, Task, TaskState, UpdateState};
use skep_store::View;

use super::proof::{is_unproven, proven};
use super::settings::is_same_release;
use crate::handover::has_data;
use crate::scheduler::unmet;
use crate::update::{Staleness, is_possible, version_for_new_slots};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Stage {
    /// For its steps, its dependencies, the verdict on its canary, or a user who has paused it.
    Waiting,
    RollingOut,
    /// It replaces no more tasks until somebody retries it.
    Failed,
    /// No other release runs.
    Complete,
}

impl Stage {
    fn of(view: &View, service: &Service) -> Self {
        let is_held = || service.update.as_ref().is_some_and(|update| update.held || update.is_trial());
        if has_failed(service) {
            Self::Failed
        } else if !is_open(view, service) {
            Self::Complete
        } else if is_held() || unmet(view, service.id, service.spec_version, &service.spec).is_some() {
            Self::Waiting
        } else {
            Self::RollingOut
        }
    }
}

pub(crate) fn has_failed(service: &Service) -> bool {
    service.update.as_ref().is_some_and(|update| update.state.is_paused())
        || service.awaited_steps().is_some_and(|steps| steps.failure.is_some())
}

/// Whether it has an update that is not over, or is about to get one.
fn is_open(view: &View, service: &Service) -> bool {
    service.has_open_update()
        || (service.update.is_none() && !service.spec.mode.is_job() && is_possible(view, service))
}

/// The proven release, while the wanted one waits or has failed.
pub(crate) fn stand_in<'v>(view: &'v View, service: &Service) -> Option<&'v Arc<ServiceRelease>> {
    matches!(Stage::of(view, service), Stage::Waiting | Stage::Failed).then(|| proven(view, service))?
}

/// The proven release, while another one is on its way or has failed.
pub fn serving_release<'v>(view: &'v View, service: &Service) -> Option<&'v Arc<ServiceRelease>> {
    let proven = (has_failed(service) || service.has_open_update()).then(|| proven(view, service))??;
    (service.awaited_steps().is_some()
        || service.is_on_trial()
        || !is_same_release(view, &proven.spec, &service.spec))
    .then_some(proven)
}

/// The spec whose networks, aliases and target ports lead to the tasks that run.
pub fn reached_spec<'v>(view: &'v View, service: &'v Service) -> &'v ServiceSpec {
    let wanted = &service.spec;
    let older = is_unproven(view, service).then(|| proven(view, service)).flatten().map(|it| &it.spec);
    let differs =
        |it: &&Arc<ServiceSpec>| it.task.networks != wanted.task.networks || it.endpoint != wanted.endpoint;
    older.filter(differs).filter(|_| !has_new_task(view, service)).unwrap_or(wanted)
}

/// Whether an update replaces a proven release, and none of its tasks runs yet.
pub(crate) fn is_untried(view: &View, service: &Service) -> bool {
    service
        .update
        .as_ref()
        .is_some_and(|update| update.state == UpdateState::Updating && update.failures == 0)
        && is_unproven(view, service)
        && !has_new_task(view, service)
}

fn has_new_task(view: &View, service: &Service) -> bool {
    let staleness = Staleness::new(view, service);
    view.wanted_tasks(service.id)
        .any(|task| task.status.state == TaskState::Running && !staleness.is_stale(task))
}

/// The spec version for the first task of a slot.
pub(crate) fn version_for_new_slot(view: &View, service: &Service) -> u64 {
    let proven = if is_untried(view, service) { proven(view, service) } else { stand_in(view, service) };
    proven.map_or_else(|| version_for_new_slots(view, service), |release| release.spec_version)
}

/// The spec version for the replacement of a task that has ended or must move. Only an update spreads a new release.
pub(crate) fn version_after(view: &View, service: &Service, task: &Task) -> u64 {
    let is_behind = task.spec_version != service.spec_version
        && is_open(view, service)
        && Staleness::new(view, service).is_stale(task);
    let own = if is_behind { task.spec_version } else { service.spec_version };
    let proven = (is_behind || has_failed(service)).then(|| proven(view, service)).flatten();
    match proven {
        // A rollback judges the tasks of its own version.
        Some(proven)
            if !has_failed(service)
                && service.awaited_steps().is_none()
                && proven.spec.task == service.spec.task =>
        {
            service.spec_version
        }
        proven => proven.map_or(own, |release| release.spec_version),
    }
}

/// Whether a task that has never been healthy is left running, as Compose does: it may be importing data, or waiting for its peers.
/// One without data fails if something better is at hand. One with data fails only in a release that says how to fail.
pub fn waits_for_health(view: &View, task: &Task) -> bool {
    let Some(service) = view.service(task.service).filter(|it| it.spec.follows_compose()) else {
        return false;
    };
    let is_new = view
        .task_spec(task)
        .zip(proven(view, service))
        .is_some_and(|(own, proven)| !own.is_same_release(&proven.spec));
    let has_policy = service.spec.stack().and_then(|name| view.stack_named(name)?.spec.release).is_some();
    if has_data(view, task) {
        return !(is_new && (has_policy || service.spec.update.is_some()));
    }
    let own =
        view.wanted_in_slot(service.id, task.slot).filter(|it| it.status.state == TaskState::Running).count();
    !(is_new || has_policy || view.task_counts(service.id).running as usize > own)
}
