//! Gives the proven release to slots whose task does not run, while the wanted release waits or has failed.

use std::sync::Arc;

use skep_model::{Kind, Service, StopReason, Task, TaskState, Timestamp};
use skep_store::View;

use super::fallback::{is_halted, stand_in};
use super::opened_data::data_owner;
use super::rotations::is_same_release;
use crate::orchestration::runs::is_job_under_way;
use crate::rollout::update::{Staleness, is_interchangeable};
use crate::rounds::reconciler::{Plan, Reconciler};
use crate::tasks::new_task::dismiss;
use crate::tasks::replacement::Replacement;
use crate::tasks::slots::{is_stopped, wanted_tasks_by_slot};

/// Acts at once and whatever the restart policy says: the release has failed, and not the slot.
#[derive(Clone, Copy, Debug, Default)]
pub struct Recovery;

impl Reconciler for Recovery {
    fn name(&self) -> &'static str {
        "release recovery"
    }

    fn watches(&self) -> &'static [Kind] {
        &[Kind::Service, Kind::Task]
    }

    fn plan(&self, view: &View, now: Timestamp) -> Plan {
        self.plan_since(view, now, 0)
    }

    fn plan_since(&self, view: &View, now: Timestamp, settled: u64) -> Plan {
        let mut plan = Plan::default();
        for service in view.services_since(settled) {
            if service.is_finished() {
                dismiss_further_runs(view, now, service, &mut plan);
            } else if !service.spec.mode.is_job()
                && !is_stopped(service)
                && let Some(proven) = stand_in(view, service)
            {
                recover(view, now, service, proven.spec_version, &mut plan);
            }
        }
        plan
    }
}

/// Replaces the tasks of other releases that do not run with tasks of the spec version `proven`. A slot whose data a
/// newer release has opened gets that release instead.
fn recover(view: &View, now: Timestamp, service: &Service, proven: u64, plan: &mut Plan) {
    let staleness = Staleness::new(view, service);
    for (key, tasks) in wanted_tasks_by_slot(view, service.id) {
        let owner = data_owner(view, service, key.slot);
        let version = owner.map_or(proven, |release| release.spec_version);
        let is_obsolete = |task: &&Arc<Task>| {
            let is_idle = match task.status.state {
                TaskState::Failed | TaskState::Rejected => task.spec_version > proven,
                state => !state.is_ended() && (!task.is_assigned() || task.desired == TaskState::Ready),
            };
            let owns_data = || {
                let specs = view.task_spec(task).zip(owner);
                specs.is_some_and(|(spec, owner)| is_same_release(view, spec, &owner.spec))
            };
            let is_of_other_release = task.spec_version != version
                && (is_halted(service) || staleness.is_stale(task))
                && !owns_data();
            (is_idle && is_of_other_release) || has_ended_before_restart(view, task, version)
        };
        let (obsolete, others): (Vec<_>, Vec<_>) = tasks.into_iter().partition(is_obsolete);
        let Some(last) = obsolete.last() else { continue };
        if plan.is_full() {
            return;
        }
        let is_filled = others.iter().any(|task| task.is_assigned() || task.spec_version == version);
        let next = (!is_filled).then(|| Replacement::of_version(view, now, service, last, version).create());
        let why = if has_ended_before_restart(view, last, version) {
            StopReason::ServiceRestarted
        } else {
            StopReason::BackToProvenRelease
        };
        plan.group(
            obsolete.iter().filter_map(|task| dismiss(task, TaskState::Shutdown, now, &why)).chain(next),
        );
    }
}

/// Whether the task has ended, and the slot's release was restarted or given another secret since. Handovers replace only
/// the tasks that run. A rotation does not repeat a program that has completed.
fn has_ended_before_restart(view: &View, task: &Task, version: u64) -> bool {
    if !task.status.state.is_ended() || task.spec_version >= version {
        return false;
    }
    let Some((spec, release)) = view.task_spec(task).zip(view.release(task.service, version)) else {
        return false;
    };
    match task.status.state {
        TaskState::Complete => spec.task.force_update != release.spec.task.force_update,
        _ => !is_interchangeable(spec, &release.spec),
    }
}

/// After the rollback of a migration or seed, the tasks of the release that was left are neither started nor restarted.
fn dismiss_further_runs(view: &View, now: Timestamp, service: &Service, plan: &mut Plan) {
    for task in view.wanted_tasks(service.id) {
        if task.status.state != TaskState::Complete && !is_job_under_way(view, task) {
            plan.group(dismiss(task, TaskState::Shutdown, now, &StopReason::BackToProvenRelease));
        }
    }
}
