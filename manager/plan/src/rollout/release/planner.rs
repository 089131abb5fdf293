//! The planner that stores the states of releases, and applies or drops what was deferred until their success.

use std::cell::LazyCell;
use std::collections::BTreeSet;

use skep_model::{FailureAction, Kind, ReleaseState, RevisionOutcome, ScaleReset, Service, Task, Timestamp};
use skep_store::View;

use super::fallback::is_unproven;
use super::judge::Judge;
use super::transition::Transition;
use crate::rollout::history::deployment_outcome;
use crate::rollout::update::halt;
use crate::rounds::reconciler::{Plan, Reconciler};
use crate::tasks::handover::update_config_of;

/// Runs twice in a round: before tasks are created, and after the updater has counted their failures.
#[derive(Clone, Copy, Debug, Default)]
pub struct ReleaseStates;

impl Reconciler for ReleaseStates {
    fn name(&self) -> &'static str {
        "release states"
    }

    fn watches(&self) -> &'static [Kind] {
        &[Kind::Service, Kind::Task, Kind::StackRevision, Kind::Cluster]
    }

    fn plan(&self, view: &View, now: Timestamp) -> Plan {
        self.plan_since(view, now, 0)
    }

    fn plan_since(&self, view: &View, now: Timestamp, settled: u64) -> Plan {
        let mut plan = Plan::default();
        let changed = view.services_changed_since(settled);
        let changed_stacks = LazyCell::new(|| {
            // Nobody knows the stack of a service that was removed.
            let services = changed.as_ref()?.iter().map(|id| Some(view.owner(*id)?.spec.stack()));
            services.collect::<Option<BTreeSet<_>>>()
        });
        let stack_has_changed = |service: &Service| {
            view.changed_at(Kind::StackRevision) > settled
                || changed_stacks.as_ref().is_none_or(|stacks| stacks.contains(&service.spec.stack()))
        };
        for service in view.services() {
            let may_have_moved = || {
                // What a release waits for may happen in another service.
                let is_waiting = service.releases.wanted.state == ReleaseState::Waiting;
                changed.as_ref().is_none_or(|ids| ids.contains(&service.id))
                    || is_waiting
                    || (!service.spec.depends_on.is_empty() && service.proven != service.spec_version)
            };
            let is_due = if service.releases.deferred.is_some() {
                may_have_moved() || stack_has_changed(service)
            } else {
                service.releases.wanted.state != ReleaseState::Proven && may_have_moved()
            };
            if is_due && !plan.is_full() {
                plan_service(view, service, now, &mut plan);
            }
        }
        plan
    }
}

fn plan_service(view: &View, service: &Service, now: Timestamp, plan: &mut Plan) {
    let mut change = Transition::new(view, service, now);
    let release = change.releases.wanted.clone();
    if release.state != ReleaseState::Proven {
        let verdict = Judge { view, service, release: &release }.observe(now, plan);
        // With a proven release to return to, the failure has the same effect as that of an update.
        if let Some(task) = verdict.task
            && is_unproven(view, service)
            && update_config_of(view, service).failure_action != FailureAction::Continue
        {
            return plan.group(halt(view, service, task, now));
        }
        change.advance(verdict.event, verdict.error);
        change.note_opened_data();
    }
    settle_deferred(&mut change);
    plan.group(change.changes());
}

/// Applies the routes, ports and replicas that were deferred if the deployment has succeeded, and keeps those from before
/// if it has failed.
fn settle_deferred(change: &mut Transition<'_>) {
    let Some(deferred) = &change.releases.deferred else { return };
    let reset = deferred.scale_reset;
    let state = change.releases.wanted.state;
    let of_stack = if deferred.awaits_stack { deployment_outcome(change.view, change.before) } else { None };
    let outcome = match (state, of_stack) {
        (ReleaseState::Failed, None | Some(RevisionOutcome::InProgress)) => RevisionOutcome::Failed,
        (_, Some(outcome)) => outcome,
        (ReleaseState::Proven | ReleaseState::Idle, None) => RevisionOutcome::Succeeded,
        (_, None) => RevisionOutcome::InProgress,
    };
    match outcome {
        RevisionOutcome::Succeeded => {
            if reset != ScaleReset::None {
                change.releases.settings.reset_scale();
            }
            change.releases.deferred = None;
        }
        RevisionOutcome::InProgress => {
            if reset == ScaleReset::Pending
                && state != ReleaseState::Waiting
                && needs_deployed_replicas(change)
            {
                change.set_scale_reset(ScaleReset::Applied);
            }
        }
        // The routes and ports from before stay, until a rollback or another release.
        RevisionOutcome::Failed | RevisionOutcome::RolledBack | RevisionOutcome::Superseded => {
            change.set_scale_reset(ScaleReset::None);
        }
    }
}

/// Whether the release cannot prove itself with the operator's replicas: they are too few, or leave its tasks no room.
fn needs_deployed_replicas(change: &Transition<'_>) -> bool {
    let service = change.before;
    if service.spec.mode.is_job() {
        return false;
    }
    let has_no_node = |task: &Task| {
        !task.is_assigned() && task.status.error.as_ref().is_some_and(|error| !error.kind().is_waiting())
    };
    service.spec.mode.replicas() < change.releases.replicas
        || change.view.wanted_tasks(service.id).any(|task| has_no_node(task))
}
