//! The orchestrator of jobs: ends tasks of earlier runs and creates the tasks of replicated jobs.

use skep_model::{Change, Kind, Service, ServiceMode, StopReason, Task, TaskState, Timestamp};
use skep_store::View;

use crate::orchestration::runs::is_job_under_way;
use crate::restarts::supervisor::gave_up;
use crate::rollout::release::{stand_in, version_for_new_slot};
use crate::rollout::update::{Staleness, may_have_stale_tasks};
use crate::rounds::reconciler::{Plan, Reconciler};
use crate::tasks::new_task::{dismiss, new_task};
use crate::tasks::slots::{SlotKey, free_slots, may_be_running};

/// Dismisses the tasks of a job's earlier runs. For a replicated job, also creates tasks until there are as
/// many slots as completions are wanted, while limiting how many run at the same time. The tasks of global
/// jobs are created by the global orchestrator.
#[derive(Clone, Copy, Debug, Default)]
pub struct Jobs;

impl Reconciler for Jobs {
    fn name(&self) -> &'static str {
        "job orchestrator"
    }

    fn watches(&self) -> &'static [Kind] {
        &[Kind::Service, Kind::Task, Kind::Node]
    }

    fn plan(&self, view: &View, now: Timestamp) -> Plan {
        self.plan_since(view, now, 0)
    }

    fn plan_since(&self, view: &View, now: Timestamp, settled: u64) -> Plan {
        let mut plan = Plan::default();
        let mut services = view.services_since(settled);
        // The task for which a run waits may be on a node that is lost.
        let stranded = view.emptied_nodes().flat_map(|node| view.specs_on_node(node));
        services.extend(stranded.filter_map(|(id, ..)| view.service(id)));
        services.sort_by_key(|service| service.id);
        services.dedup_by_key(|service| service.id);
        for service in
            services.into_iter().filter(|service| service.spec.mode.is_job() && !service.is_finished())
        {
            let since = service.job.map_or(0, |run| run.since_spec_version);
            if view.oldest_version(service.id).is_some_and(|oldest| oldest < since) {
                dismiss_earlier(view, now, service, since, &mut plan);
            }
            if service.is_between_runs() {
                stop_ended_run(view, now, service, &mut plan);
                continue;
            }
            if service.spec.schedule.is_some()
                && may_have_stale_tasks(view, service)
                && stand_in(view, service).is_none()
            {
                renew_waiting(view, now, service, &mut plan);
            }
            if let ServiceMode::ReplicatedJob { max_concurrent, total_completions } = service.spec.mode {
                let job = ReplicatedRun { view, now, service, max_concurrent, total_completions, since };
                job.plan(&mut plan);
            }
        }
        plan
    }
}

/// After a run by schedule or by hand, earlier tasks stay as history, with their output. A deployment removes them.
fn dismiss_earlier(view: &View, now: Timestamp, service: &Service, since: u64, plan: &mut Plan) {
    let is_kept = service
        .runs
        .as_ref()
        .and_then(|runs| runs.last_run())
        .is_some_and(|run| run.since_spec_version == since);
    let has_earlier_tasks = view.wanted_versions(service.id).any(|(version, _)| version < since);
    let wanted = has_earlier_tasks.then(|| view.wanted_tasks(service.id)).into_iter().flatten();
    let retired = (!is_kept).then(|| view.retired_tasks(service.id)).into_iter().flatten();
    let desired = if is_kept { TaskState::Shutdown } else { TaskState::Remove };
    let wanted = wanted.filter(|task| !is_job_under_way(view, task));
    for task in wanted.chain(retired).filter(|task| task.spec_version < since).take(plan.room()) {
        plan.group(dismiss(task, desired, now, &StopReason::JobStartedAgain));
    }
}

/// Tasks that have not begun get the job's new spec: it may be the old one that keeps them from a node.
fn renew_waiting(view: &View, now: Timestamp, service: &Service, plan: &mut Plan) {
    let staleness = Staleness::new(view, service);
    let waiting =
        view.wanted_tasks(service.id).filter(|task| !task.is_assigned() && staleness.is_stale(task));
    for task in waiting.take(plan.room()) {
        plan.group(dismiss(task, TaskState::Remove, now, &StopReason::JobChanged));
    }
}

/// Stops what is left of a run that has failed, or was stopped or replaced.
fn stop_ended_run(view: &View, now: Timestamp, service: &Service, plan: &mut Plan) {
    let last = service.runs.as_ref().and_then(|runs| runs.last_run());
    let Some(run) =
        last.filter(|run| Some(run.since_spec_version) == service.job.map(|job| job.since_spec_version))
    else {
        return;
    };
    for task in view.wanted_tasks(service.id).filter(|task| !task.is_done()).take(plan.room()) {
        plan.group(dismiss(
            task,
            TaskState::Shutdown,
            now,
            &StopReason::RunEnded { run: run.run, message: run.message.clone() },
        ));
    }
}

/// The current run of a replicated job.
struct ReplicatedRun<'a> {
    view: &'a View,
    now: Timestamp,
    service: &'a Service,
    max_concurrent: u64,
    total_completions: u64,
    /// The spec version with which the run began. Tasks with a lower one belong to earlier runs.
    since: u64,
}

impl ReplicatedRun<'_> {
    fn plan(&self, plan: &mut Plan) {
        let view = self.view;
        let service = self.service.id;
        // Runs never overlap.
        let is_stopping = || {
            view.service_tasks(service)
                .any(|task| task.spec_version < self.since && may_be_running(view, task))
        };
        if view.wanted_versions(service).any(|(version, _)| version < self.since)
            || (view.task_counts(service).slots == 0 && is_stopping())
        {
            return;
        }
        let counts = view.task_counts(service);
        let slots = u64::from(counts.slots);
        if slots > self.total_completions {
            let surplus =
                view.wanted_tasks(service).filter(|task| u64::from(task.slot) > self.total_completions);
            let surplus = surplus.take(plan.room());
            let why = StopReason::JobScaled { completions: self.total_completions };
            for task in surplus {
                plan.group(dismiss(task, TaskState::Remove, self.now, &why));
            }
            return;
        }
        let given_up = view.service_unsettled(service).filter(|task| gave_up(view, task)).count();
        let under_way = slots.saturating_sub(u64::from(counts.complete)).saturating_sub(given_up as u64);
        let free = self.max_concurrent.saturating_sub(under_way).min(self.total_completions - slots);
        let free = usize::try_from(free).unwrap_or(usize::MAX).min(plan.room());
        let spec_version = version_for_new_slot(view, self.service);
        for slot in free_slots(view, service).take(free) {
            let task = new_task(view, self.now, self.service, SlotKey::slot(slot));
            plan.group([Change::Create(Task { spec_version, ..task }.into())]);
        }
    }
}
