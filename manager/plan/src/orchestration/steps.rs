//! Runs the `pre_start` steps of a service's new version, one after the other.
//!
//! The task of a step belongs to no service: it has the id `ServiceId::steps` and a spec of its own. So it gets no traffic,
//! counts as no replica, and nothing restarts or moves it. A step that has begun is not stopped for a rollback or a newer
//! version, because half a migration is worse than a whole one; the next step waits for it. Only a user or its timeout ends it.

use std::collections::BTreeSet;
use std::sync::Arc;

use skep_model::{
    Change, Kind, Meta, PreStart, Redactable, Service, ServiceId, ServiceRelease, StopReason, Task,
    TaskError, TaskState, Timestamp, UpdateFailure, limits,
};
use skep_store::View;

use crate::rounds::reconciler::{Plan, Reconciler};
use crate::tasks::new_task::{dismiss, new_task};
use crate::tasks::slots::{SlotKey, is_node_lost, may_be_running, reason_to_leave};

/// Creates the task of each step once, and writes its result into the service. Also ends the tasks of one-off commands.
#[derive(Clone, Copy, Debug, Default)]
pub struct Steps;

impl Reconciler for Steps {
    fn name(&self) -> &'static str {
        "pre_start steps"
    }

    fn watches(&self) -> &'static [Kind] {
        &[Kind::Service, Kind::Task, Kind::Node]
    }

    fn plan(&self, view: &View, now: Timestamp) -> Plan {
        self.plan_since(view, now, 0)
    }

    fn plan_since(&self, view: &View, now: Timestamp, settled: u64) -> Plan {
        let mut plan = Plan::default();
        let owners: BTreeSet<ServiceId> = match view.services_changed_since(settled) {
            Some(changed) => changed.into_iter().filter_map(|id| Some(view.owner(id)?.id)).collect(),
            None => view.services().map(|service| service.id).collect(),
        };
        for service in owners.into_iter().filter_map(|id| view.service(id)) {
            crate::orchestration::one_offs::watch(view, now, service, &mut plan);
            // A service that is on its way out only finishes the step that has begun.
            let steps =
                service.pre_start.as_deref().filter(|steps| steps.is_running() && service.pruned.is_none());
            match (view.wanted_tasks(service.id.steps()).next(), steps) {
                (Some(task), _) => watch(view, now, service, task, &mut plan),
                (None, Some(steps)) => begin_step(view, now, service, steps, &mut plan),
                (None, None) => {}
            }
        }
        plan
    }
}

/// Creates the task of the next step, once no earlier step runs any more.
fn begin_step(view: &View, now: Timestamp, service: &Service, steps: &PreStart, plan: &mut Plan) {
    let id = service.id.steps();
    if view.service_tasks(id).any(|task| may_be_running(view, task)) {
        // Its node may be lost, which changes no task.
        return plan.wake(now.plus(limits::STOP_GRACE_DEFAULT));
    }
    let Some(step) = service.spec.pre_start.get(steps.done as usize) else { return };
    let spec_version = steps.version_of(steps.done);
    let spec = Arc::new(service.spec.spec_for_step(service.id, step));
    // With a slot for each step, the history keeps the output of all. A shared network is found by the slot.
    let slot = if spec.task.network_of.is_empty() { steps.done + 1 } else { 1 };
    let owner = Service { id, spec_version, spec: Arc::clone(&spec), ..service.clone() };
    let task = new_task(view, now, &owner, SlotKey::slot(slot));
    let release = ServiceRelease { service: id, spec_version, meta: Meta::default(), spec };
    plan.group([Change::Create(release.into()), Change::Create(task.into())]);
}

fn watch(view: &View, now: Timestamp, service: &Service, task: &Arc<Task>, plan: &mut Plan) {
    if !task.is_assigned() {
        let is_lost = task.node.is_some_and(|node| view.node(node).is_none());
        if steps_awaiting(service, task).is_none() || is_lost {
            plan.group(dismiss(task, TaskState::Remove, now, &StopReason::StepMoved));
        }
        return;
    }
    let Some(result) = result_of_step(view, now, service, task, plan) else { return };
    plan.group(end_step(service, task, result, now));
}

/// The changes that stop the step of this service that is running, of whichever release; none if there is none.
pub fn cancelled_step(view: &View, service: &Service, now: Timestamp) -> Option<Vec<Change>> {
    let task = view.wanted_tasks(service.id.steps()).find(|task| !task.status.state.is_ended())?;
    Some(end_step(service, task, Err(TaskError::StepStopped), now))
}

/// Dismisses the task of a step, and records its result unless the service has gone on to another release.
fn end_step(
    service: &Service,
    task: &Arc<Task>,
    result: Result<(), TaskError>,
    now: Timestamp,
) -> Vec<Change> {
    let why = match &result {
        Ok(()) => StopReason::StepSucceeded,
        Err(error) => StopReason::StepFailed { error: Redactable::of(error) },
    };
    let mut changes = Vec::from_iter(dismiss(task, TaskState::Shutdown, now, &why));
    let Some(mut steps) = steps_awaiting(service, task).cloned() else { return changes };
    match result {
        Ok(()) => steps.done += 1,
        Err(error) => {
            let log_tail = task
                .status
                .container
                .as_ref()
                .map(|container| container.log_tail.clone())
                .unwrap_or_default();
            steps.failure = Some(Box::new(UpdateFailure { task: Some(task.id), error, log_tail }));
        }
    }
    changes.push(Change::Update(Service { pre_start: Some(Box::new(steps)), ..service.clone() }.into()));
    changes
}

/// The service's steps, if this task runs the next of them.
fn steps_awaiting<'s>(service: &'s Service, task: &Task) -> Option<&'s PreStart> {
    let steps = service.pre_start.as_deref();
    steps.filter(|steps| steps.is_running() && steps.version_of(steps.done) == task.spec_version)
}

/// None while the step goes on.
fn result_of_step(
    view: &View,
    now: Timestamp,
    service: &Service,
    task: &Task,
    plan: &mut Plan,
) -> Option<Result<(), TaskError>> {
    if task.status.state.is_ended() {
        return Some(if task.status.state == TaskState::Complete {
            Ok(())
        } else {
            Err(task.status.error.as_deref().cloned().unwrap_or(TaskError::EndedEarly))
        });
    }
    if let Some(node) = task.node
        && is_node_lost(view, task)
    {
        return Some(Err(TaskError::StepLost { cause: reason_to_leave(view, node).to_string() }));
    }
    let step = service.spec.pre_start.get((task.spec_version % limits::STEPS_MAX as u64) as usize);
    let limit = step.and_then(|step| step.timeout).unwrap_or(limits::STEP_TIMEOUT_DEFAULT);
    let end = task.status.at.plus(limit);
    if now < end {
        plan.wake(end);
        return None;
    }
    Some(Err(TaskError::StepTimedOut { timeout: format!("{limit:?}") }))
}
