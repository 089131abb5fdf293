//! Decides which release a new task gets: the proven one stands in while the wanted one waits or has failed.

use std::sync::Arc;

use skep_model::{
    FailureAction, ReleasePolicy, ReleaseState, ScaleReset, Service, ServiceRelease, ServiceSpec, Task,
    TaskState, UpdateState,
};
use skep_store::View;

use super::opened_data::data_owner;
use super::rotations::is_same_release;
use crate::rollout::obstacles::missing_reference;
use crate::rollout::update::{Staleness, is_interchangeable, may_have_stale_tasks, version_during_canary};
use crate::tasks::handover::has_data;

/// The last release that is known to have served, if it can and may still run.
pub(super) fn proven_release<'v>(view: &'v View, service: &Service) -> Option<&'v Arc<ServiceRelease>> {
    // A deployment lifts a stop only for its own release. The proven one may have been stopped for doing harm.
    let releases = &service.releases;
    let is_stopped = releases.scale_reset() == ScaleReset::Applied && releases.settings.replicas == Some(0);
    if is_stopped {
        return None;
    }
    view.release(service.id, service.proven)
        .filter(|release| missing_reference(view, &release.spec).is_none())
}

/// Whether there is a proven release, and it has other tasks than the wanted one.
pub fn is_unproven(view: &View, service: &Service) -> bool {
    service.proven != service.spec_version
        && view
            .release(service.id, service.proven)
            .is_some_and(|proven| !is_interchangeable(&proven.spec, &service.spec))
}

/// Whether a failure keeps the wanted release from getting more tasks. A failed release is not halted if there is none to
/// return to, or with `failure_action: continue`.
pub(crate) fn is_halted(service: &Service) -> bool {
    service.update.as_ref().is_some_and(|update| update.state.is_paused())
        || service.awaited_steps().is_some_and(|steps| steps.failure.is_some())
}

/// Whether it has a rolling update that is not over, or is about to get one.
pub(crate) fn is_updating(view: &View, service: &Service) -> bool {
    service.has_open_update()
        || (service.update.is_none() && !service.spec.mode.is_job() && may_have_stale_tasks(view, service))
}

/// The proven release, while the wanted one waits or is halted.
pub(crate) fn stand_in<'v>(view: &'v View, service: &Service) -> Option<&'v Arc<ServiceRelease>> {
    if is_halted(service) || service.releases.wanted.state == ReleaseState::Waiting {
        proven_release(view, service)
    } else {
        None
    }
}

/// The proven release, while another one is on its way or has failed.
pub fn serving_release<'v>(view: &'v View, service: &Service) -> Option<&'v Arc<ServiceRelease>> {
    let proven =
        if service.has_open_update() { proven_release(view, service) } else { stand_in(view, service) }?;
    let is_other = service.awaited_steps().is_some()
        || service.is_on_trial()
        || !is_same_release(view, &proven.spec, &service.spec);
    is_other.then_some(proven)
}

/// The spec whose networks, aliases and target ports lead to the tasks that run.
pub fn reached_spec<'v>(view: &'v View, service: &'v Service) -> &'v ServiceSpec {
    let wanted = &service.spec;
    if is_unproven(view, service)
        && let Some(older) = proven_release(view, service)
    {
        let differs =
            older.spec.task.networks != wanted.task.networks || older.spec.endpoint != wanted.endpoint;
        if differs && !has_new_task(view, service) {
            return &older.spec;
        }
    }
    wanted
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

pub(crate) fn has_new_task(view: &View, service: &Service) -> bool {
    let staleness = Staleness::new(view, service);
    view.wanted_tasks(service.id)
        .any(|task| task.status.state == TaskState::Running && !staleness.is_stale(task))
}

/// The proven release, while the wanted one waits, is halted, or has no running task yet.
pub(crate) fn only_serving_release<'v>(view: &'v View, service: &Service) -> Option<&'v Arc<ServiceRelease>> {
    if is_untried(view, service) { proven_release(view, service) } else { stand_in(view, service) }
}

/// The spec version for the first task of a slot. One that may have data needs [`version_in_slot`] too.
pub(crate) fn version_for_new_slot(view: &View, service: &Service) -> u64 {
    let proven = only_serving_release(view, service);
    // A version from before a job's run would count as an earlier run.
    let proven =
        proven.filter(|proven| service.job.is_none_or(|run| proven.spec_version >= run.since_spec_version));
    proven.map_or_else(|| version_during_canary(view, service), |release| release.spec_version)
}

/// The spec version for the replacement of a task that has ended or must move. Only an update spreads a new release.
pub(crate) fn version_for_replacement(view: &View, service: &Service, task: &Task) -> u64 {
    if service.spec.mode.is_job() {
        return version_for_new_slot(view, service);
    }
    let is_behind = task.spec_version != service.spec_version
        && is_updating(view, service)
        && Staleness::new(view, service).is_stale(task);
    let proven = if is_behind || is_halted(service) { proven_release(view, service) } else { None };
    let version = match proven {
        // A rollback judges the tasks of its own version.
        Some(proven)
            if !is_halted(service)
                && service.awaited_steps().is_none()
                && proven.spec.task == service.spec.task =>
        {
            service.spec_version
        }
        Some(proven) => proven.spec_version,
        None if is_behind => task.spec_version,
        None => service.spec_version,
    };
    version_in_slot(view, service, task.slot, version)
}

/// This version, unless it is an older one and a newer release may have converted the slot's data.
pub(crate) fn version_in_slot(view: &View, service: &Service, slot: u32, version: u64) -> u64 {
    if version == service.spec_version {
        return version;
    }
    data_owner(view, service, slot).map_or(version, |release| release.spec_version)
}

/// Whether a task that has never been healthy is left running whatever it does, as under Compose: it may be importing data, or
/// waiting for its peers. It fails if something better is at hand.
pub fn waits_for_health(view: &View, task: &Task) -> bool {
    let Some(service) =
        view.service(task.service).filter(|service| service.spec.conventions().waits_for_health)
    else {
        return false;
    };
    if replaces_proven(view, task) {
        return false;
    }
    let running_in_slot = view
        .wanted_in_slot(service.id, task.slot)
        .filter(|other| other.status.state == TaskState::Running)
        .count();
    let has_other_replica = view.task_counts(service.id).running as usize > running_in_slot;
    has_data(view, task) || !(release_policy(view, service).is_some() || has_other_replica)
}

/// Whether a task that misses its deadline is left running if it has written to its data. Only a user who has asked for automatic
/// rollbacks gets the proven release back on data that may be half converted.
pub(crate) fn is_spared_once_written(view: &View, task: &Task) -> bool {
    let Some(service) = view.service(task.service) else { return false };
    let rolls_back = release_policy(view, service).is_some_and(|policy| policy.rolls_back)
        || service.spec.update.is_some_and(|update| update.failure_action == FailureAction::Rollback);
    !(rolls_back && replaces_proven(view, task))
}

/// Whether another release has served, and could take the task's place.
pub fn replaces_proven(view: &View, task: &Task) -> bool {
    let proven = view.service(task.service).and_then(|service| proven_release(view, service));
    view.task_spec(task)
        .zip(proven)
        .is_some_and(|(spec, proven)| !spec.equals_apart_from_settings(&proven.spec))
}

fn release_policy(view: &View, service: &Service) -> Option<ReleasePolicy> {
    view.stack_named(service.spec.stack()?)?.spec.release
}
