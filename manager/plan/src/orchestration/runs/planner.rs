//! The planner that begins and ends the runs of jobs.

use std::collections::BTreeSet;
use std::time::Duration;

use skep_model::{
    Change, JobHistory, JobRun, Kind, RunOverlap, RunRecord, RunResult, Schedule, Service, ServiceId, Ticks,
    Timestamp, limits,
};
use skep_store::View;

use super::clock::{CLOCK_SLACK, Clock, without_run};
use super::result::{result_of_run, result_on_lost_node};
use crate::rollout::release::{Transition, stand_in};
use crate::rounds::reconciler::{Plan, Reconciler};
use crate::tasks::slots::may_be_running;

/// The longest wait. Timers do not follow a clock that is set.
const WAIT_MAX: Duration = Duration::from_secs(30);

/// Looks only at jobs whose tick has come, or that have a run.
#[derive(Clone, Copy, Debug, Default)]
pub struct Schedules;

impl Reconciler for Schedules {
    fn name(&self) -> &'static str {
        "job schedules"
    }

    fn watches(&self) -> &'static [Kind] {
        &[Kind::Service, Kind::Task, Kind::Node]
    }

    fn plan(&self, view: &View, now: Timestamp) -> Plan {
        let mut plan = Plan::default();
        let mut due: BTreeSet<ServiceId> = view.jobs_planned_after(now.plus(CLOCK_SLACK)).collect();
        for (at, id) in view.jobs_by_tick() {
            plan.wake(now.plus(WAIT_MAX));
            if at > now {
                plan.wake(at);
                break;
            }
            due.insert(id);
        }
        for service in due.into_iter().filter_map(|id| view.service(id)) {
            if plan.is_full() {
                break;
            }
            advance(view, now, service, &mut plan);
        }
        plan
    }
}

/// The changes that start another run of a job. `due_at` is its tick, if it has one.
pub fn started(
    view: &View,
    service: &Service,
    mut runs: JobHistory,
    due_at: Timestamp,
    now: Timestamp,
) -> Vec<Change> {
    let JobRun { iteration, since_spec_version, started_at } = service.next_run(now);
    runs.add(RunRecord {
        run: iteration + 1,
        since_spec_version,
        due_at,
        started_at,
        ..RunRecord::default()
    });
    Transition::run_job(view, service, runs, now).changes()
}

/// Records the end of the job's current run, and starts the next one if its tick has come.
fn advance(view: &View, now: Timestamp, service: &Service, plan: &mut Plan) {
    let Some(before) = service.runs.as_deref() else { return };
    let mut runs = before.clone();
    if let Some(run) = before.running() {
        let limit = service.schedule().and_then(|schedule| schedule.timeout);
        // A run that began in the future is timed from when the clock was found to be wrong.
        let began = run.started_at.min(now);
        let is_in_future = |record: &&mut RunRecord| record.started_at > now.plus(CLOCK_SLACK);
        for record in runs.records.iter_mut().filter(is_in_future).filter(|record| record.run == run.run) {
            record.started_at = now;
        }
        let deadline = limit.map(|limit| (limit, began.plus(limit)));
        let result = result_of_run(view, service).or_else(|| result_on_lost_node(view, service, now, plan));
        match (result, deadline) {
            // With 0 completions wanted, the run would otherwise count as succeeded.
            _ if service.spec.schedule.is_some() && service.spec.mode.is_suspended_job() => {
                runs.end_run(
                    RunResult::Failed,
                    "it was stopped, because the job was scaled to 0".into(),
                    now,
                );
            }
            (None, _) if awaits_blocked_release(view, service, run) => {
                runs.end_run(
                    RunResult::Replaced,
                    "its release cannot start, so the next run is of the proven one".into(),
                    now,
                );
            }
            (Some((result, message)), _) => runs.end_run(result, message, now),
            (None, Some((limit, end))) if end <= now => {
                runs.end_run(
                    RunResult::Failed,
                    format!("it took longer than its timeout of {limit:?}").into(),
                    now,
                );
            }
            (None, Some((_, end))) => plan.wake(end),
            (None, None) => {}
        }
    }
    let is_stopping = || view.service_tasks(service.id).any(|task| may_be_running(view, task));
    let tick = service.schedule().and_then(|schedule| next_run(schedule, &mut runs, now, is_stopping));
    let is_suspended = service.spec.is_suspended();
    if let Some(tick) = tick
        && is_suspended
    {
        let why = if service.spec.mode.is_suspended_job() { SCALED_TO_ZERO } else { SUSPENDED };
        runs.add(without_run(RunResult::Skipped, tick, 1, why, now));
    }
    if service.spec.schedule.is_some() && runs.next_at > now {
        plan.wake(runs.next_at);
    }
    match tick {
        Some(tick) if !is_suspended => plan.group(started(view, service, runs, tick, now)),
        _ if runs == *before => {}
        _ => plan.group([Change::Update(Service { runs: Some(Box::new(runs)), ..service.clone() }.into())]),
    }
}

const SUSPENDED: &str = "the job is suspended";
const SCALED_TO_ZERO: &str = "the job is scaled to 0";

/// Whether these ticks had no run because an operator wanted none. A record says so only in its message.
pub(crate) fn was_suspended(record: &RunRecord) -> bool {
    record.result == RunResult::Skipped
        && [SUSPENDED, SCALED_TO_ZERO].contains(&record.message.to_string().as_str())
}

/// Whether the run was begun with a release that is waiting, as leaders of older versions did.
fn awaits_blocked_release(view: &View, service: &Service, run: &RunRecord) -> bool {
    stand_in(view, service).is_some_and(|proven| proven.spec_version < run.since_spec_version)
        && !view.wanted_tasks(service.id).any(|task| task.is_assigned())
}

/// Takes account of the ticks until now, and returns the one that is to run. Runs never overlap, so a tick waits while
/// tasks of the run before are stopping.
fn next_run(
    schedule: &Schedule,
    runs: &mut JobHistory,
    now: Timestamp,
    is_stopping: impl Fn() -> bool,
) -> Option<Timestamp> {
    let mut clock = Clock { ticks: Ticks::of(schedule).ok()?, runs, now };
    clock.set();
    if clock.runs.next_at > now {
        return None;
    }
    let Some(tick) = clock.due(schedule.catch_up.max(limits::CATCH_UP_MIN)) else {
        clock.pass(None);
        return None;
    };
    match (clock.runs.running().map(|run| run.run), schedule.overlap) {
        (None, _) if !is_stopping() => {
            clock.pass(Some(tick));
            return Some(tick);
        }
        (Some(run), RunOverlap::Skip) => {
            clock.pass(Some(tick));
            clock.runs.add(without_run(
                RunResult::Skipped,
                tick,
                1,
                &format!("run {run} was still going"),
                now,
            ));
        }
        (Some(_), RunOverlap::Replace) => {
            clock.runs.end_run(RunResult::Replaced, "the next run was due".into(), now)
        }
        (None, _) | (Some(_), RunOverlap::Wait) => {}
    }
    None
}
