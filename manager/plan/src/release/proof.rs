//! Finds the release that has served.

use std::sync::Arc;

use skep_model::{Cluster, Service, ServiceRelease, Task, TaskState, Timestamp};
use skep_store::View;

use crate::obstacles::missing;
use crate::runs::is_migration;
use crate::update::{Staleness, is_interchangeable, is_possible, running_at, watch_time};

/// Whether all managers can store which release is proven.
pub fn records_proof(view: &View) -> bool {
    view.cluster().is_none_or(|cluster| cluster.format >= Cluster::FORMAT_PROVEN)
}

/// The last release that is known to have served, if it can still run.
pub(super) fn proven<'v>(view: &'v View, service: &Service) -> Option<&'v Arc<ServiceRelease>> {
    let version =
        Some(service.proven).filter(|version| *version != 0).or_else(|| oldest_running(view, service))?;
    view.release(service.id, version).filter(|release| missing(view, &release.spec).is_none())
}

/// Whether the proven release has other tasks than the wanted one.
pub(crate) fn is_unproven(view: &View, service: &Service) -> bool {
    let older =
        (service.proven != service.spec_version).then(|| view.release(service.id, service.proven)).flatten();
    older.is_some_and(|older| !is_interchangeable(&older.spec, &service.spec))
}

/// The value for `Service::proven`. The updater sets it. A first release, or one that replaces no task, is judged only when the
/// service changes, so that proving it costs no write.
pub(crate) fn proven_now(view: &View, service: &Service, now: Timestamp) -> u64 {
    // A program that is meant to end serves nobody, and going back to it would run it again.
    if service.spec.mode.is_job() || is_migration(view, &service.spec) || has_completed(view, service) {
        0
    } else if service.proven == service.spec_version || has_served(view, service, now) {
        service.spec_version
    } else {
        proven(view, service).map_or(0, |release| release.spec_version)
    }
}

fn has_completed(view: &View, service: &Service) -> bool {
    view.task_counts(service.id).running == 0
        && view
            .service_unsettled(service.id)
            .any(|task| task.status.state == TaskState::Complete && crate::restart::gave_up(view, task))
}

/// Without a record, as in the data of earlier versions, the tasks that an update has not replaced are the evidence.
fn oldest_running(view: &View, service: &Service) -> Option<u64> {
    if service.spec.mode.is_job()
        || view.task_counts(service.id).running == 0
        || is_migration(view, &service.spec)
    {
        return None;
    }
    let staleness = Staleness::new(view, service);
    let serves = |task: &Task| task.status.state == TaskState::Running && staleness.is_stale(task);
    let mut older = view.wanted_versions(service.id).map(|it| it.0).filter(|it| *it < service.spec_version);
    older.find(|version| {
        view.wanted_tasks(service.id).any(|task| task.spec_version == *version && serves(task))
    })
}

/// Whether the wanted release has replaced all older tasks, and has run for the monitor time.
fn has_served(view: &View, service: &Service, now: Timestamp) -> bool {
    let is_blocked = match service.update.as_deref() {
        Some(update) if update.state.is_running() => update.failures > 0 || is_possible(view, service),
        Some(update) => update.state.is_paused(),
        None => is_possible(view, service),
    };
    if is_blocked || service.awaited_steps().is_some() {
        return false;
    }
    let before = view.release(service.id, service.proven);
    if before.is_some_and(|before| is_interchangeable(&before.spec, &service.spec)) {
        return true;
    }
    let monitor = watch_time(&service.spec.update.unwrap_or_default());
    let has_lasted = |task: &Arc<Task>| match task.status.state {
        // A first release has no better one to compete with.
        TaskState::Running if before.is_none() && task.restarts.is_none() => true,
        TaskState::Running => task.is_wanted() && now.since(task.status.at) >= monitor,
        _ => running_at(&task.timeline).is_some_and(|at| task.status.at.since(at) > monitor),
    };
    let staleness = Staleness::new(view, service);
    let is_watched = service.has_open_update()
        && !view.wanted_tasks(service.id).filter(|task| task.is_given()).all(has_lasted);
    !is_watched && view.service_tasks(service.id).any(|task| has_lasted(task) && !staleness.is_stale(task))
}
