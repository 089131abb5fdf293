//! Says whether a task has run long enough to prove its release.
//!
//! Its node says so, by its monotonic clock. The silence of a node proves nothing: it may be unable to report a crash.
//! The leader's clock counts only for a task that its node does not monitor.

use std::time::Duration;

use skep_model::{ReleaseState, Service, Task, TaskState, Timestamp, UpdateConfig, limits};
use skep_store::View;

use super::slot_result::running_at;
use crate::rounds::reconciler::Plan;
use crate::tasks::handover::update_config_of;

/// A program that exits at once is also running for a moment.
const FIRST_MONITOR_MIN: Duration = Duration::from_millis(600);

/// How long a task is watched after the next slot has started, if the delay between slots is longer than the
/// monitor time.
const WATCHED_AFTER_DELAY: Duration = Duration::from_secs(1);

/// For how long the node is to monitor this task. None once its release is proven, so that scaling costs no reports.
pub fn monitor_time(view: &View, task: &Task) -> Option<Duration> {
    let service = view.service(task.service)?;
    let wanted = &service.releases.wanted;
    let is_judged = wanted.state != ReleaseState::Proven && !service.spec.mode.is_job();
    if !is_judged || task.spec_version == service.proven || task.slot > limits::MONITORED_SLOTS_MAX {
        return None;
    }
    Some(if service.has_open_update() {
        watch_time(&update_config_of(view, service))
    } else {
        first_monitor_time(view, service)
    })
}

/// How long a task is watched. If the delay between slots is longer than the monitor time, it is watched
/// until after the next slot has started (Swarm's rule).
pub(crate) fn watch_time(config: &UpdateConfig) -> Duration {
    if config.delay >= config.monitor { config.delay + WATCHED_AFTER_DELAY } else { config.monitor }
}

/// For how long tasks are monitored that replace none. Nothing is at stake but the time of whoever waits.
pub(crate) fn first_monitor_time(view: &View, service: &Service) -> Duration {
    update_config_of(view, service).monitor.clamp(FIRST_MONITOR_MIN, limits::FIRST_MONITOR_MAX)
}

/// Whether the task runs, or ran, for this long.
pub(crate) fn has_lasted(
    view: &View,
    task: &Task,
    monitor: Duration,
    now: Timestamp,
    plan: &mut Plan,
) -> bool {
    if task.status.state.is_ended() {
        return !ended_early(view, task, monitor);
    }
    if task.status.state != TaskState::Running {
        return false;
    }
    reported_as_lasting(view, task, monitor).unwrap_or_else(|| plan.has_passed(task.status.at, monitor, now))
}

/// Whether a successor has run beside its predecessor for this long, so that the predecessor may stop.
pub(crate) fn has_taken_over(
    next: &Task,
    time: Duration,
    leading_since: Timestamp,
    now: Timestamp,
    plan: &mut Plan,
) -> bool {
    let is_unconfirmed = next
        .status
        .container
        .as_ref()
        .is_some_and(|container| container.monitored_ms == Some(0) && !container.may_take_over);
    // A program that exits at once is reported as running first.
    let has_exited = next.status.container.as_ref().is_some_and(|container| container.exit_code.is_some());
    if next.status.state != TaskState::Running || has_exited || (is_unconfirmed && !time.is_zero()) {
        return false;
    }
    // Nobody may have heard of a crash before this leader took over.
    plan.has_passed(next.status.at.max(leading_since), time, now)
}

/// Whether a task that has ended did so before it had run for this long.
pub(super) fn ended_early(view: &View, task: &Task, monitor: Duration) -> bool {
    match reported_as_lasting(view, task, monitor) {
        Some(has_lasted) => !has_lasted,
        None => running_at(&task.timeline).is_none_or(|at| task.status.at.since(at) <= monitor),
    }
}

/// Whether the task has lasted, according to its node. None if the node was not asked, or for another time than is wanted
/// now.
fn reported_as_lasting(view: &View, task: &Task, monitor: Duration) -> Option<bool> {
    let monitored_ms = task.status.container.as_ref()?.monitored_ms?;
    if monitored_ms > 0 {
        return (u128::from(monitored_ms) >= monitor.as_millis()).then_some(true);
    }
    let spec = view.task_spec(task)?;
    let wanted = &view.service(task.service)?.spec;
    (spec.update == wanted.update && spec.rollback == wanted.rollback).then_some(false)
}
