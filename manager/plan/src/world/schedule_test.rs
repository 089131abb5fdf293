//! Tests of scheduled jobs.

use std::time::Duration;

use skep_model::{
    NodeState, RestartCondition, RunOverlap, RunResult, Schedule, ServiceMode, ServiceSpec, Task, TaskState,
    Timestamp,
};

use super::fixture::{World, spec};
use crate::orchestration::runs::Schedules;
use crate::rounds::reconciler::Reconciler;

const MINUTE: Duration = Duration::from_secs(60);

fn job(change: impl FnOnce(&mut Schedule)) -> ServiceSpec {
    let mut schedule = Schedule { cron: "*/10 * * * *".into(), ..Schedule::default() };
    change(&mut schedule);
    let mode = ServiceMode::ReplicatedJob { max_concurrent: 1, total_completions: 1 };
    let mut spec = ServiceSpec { mode, schedule: Some(Box::new(schedule)), ..spec(1) };
    spec.task.restart.condition = RestartCondition::None;
    spec
}

/// A world at its first tick, whose task runs.
fn running(spec: ServiceSpec) -> World {
    let mut world = World::new(2);
    world.deploy(spec);
    assert_eq!(world.count(|_| true), 0, "a deployment starts no run");
    world.now = world.service().runs.as_ref().unwrap().next_at;
    world.settle();
    world.work();
    world
}

fn runs(task: &Task) -> bool {
    task.status.state == TaskState::Running
}

fn results(world: &World) -> Vec<(RunResult, u64)> {
    world
        .service()
        .runs
        .as_ref()
        .unwrap()
        .records
        .iter()
        .map(|record| (record.result, record.ticks))
        .collect()
}

#[test]
fn each_tick_has_one_run_and_earlier_tasks_stay_with_their_output() {
    for mode in [job(|_| ()).mode, ServiceMode::GlobalJob] {
        let mut world = running(ServiceSpec { mode, ..job(|_| ()) });
        let tasks = world.running();
        world.report(TaskState::Complete, runs);
        world.wait(10 * MINUTE);
        world.work();
        world.report(TaskState::Failed, runs);
        assert_eq!(results(&world), [(RunResult::Succeeded, 0), (RunResult::Failed, 0)]);
        assert_eq!((tasks, world.count(|_| true)), (mode.replicas().unwrap_or(2) as usize, 2 * tasks));
    }
}

#[test]
fn runs_never_overlap() {
    for (overlap, wanted) in [
        (RunOverlap::Skip, vec![(RunResult::Succeeded, 0), (RunResult::Skipped, 1)]),
        (RunOverlap::Wait, vec![(RunResult::Succeeded, 0), (RunResult::Running, 0)]),
        (RunOverlap::Replace, vec![(RunResult::Replaced, 0), (RunResult::Running, 0)]),
    ] {
        let mut world = running(job(|it| it.overlap = overlap));
        world.wait(10 * MINUTE);
        assert_eq!(world.count(|_| true), 1, "{overlap}");
        world.report(TaskState::Complete, runs);
        assert_eq!(results(&world), wanted);
    }
}

#[test]
fn after_an_outage_one_run_catches_up_and_the_rest_is_reported() {
    for (catch_up, last) in [(60 * MINUTE, Some((RunResult::Running, 0))), (Duration::ZERO, None)] {
        let mut world = running(job(|it| it.catch_up = catch_up));
        world.report(TaskState::Complete, runs);
        world.wait(35 * MINUTE);
        let missed = (RunResult::Missed, if last.is_some() { 2 } else { 3 });
        assert_eq!(results(&world)[1..], [missed].into_iter().chain(last).collect::<Vec<_>>());
    }
}

#[test]
fn a_clock_that_goes_back_repeats_nothing_and_one_that_was_ahead_does_not_silence_the_job() {
    let mut world = running(job(|_| ()));
    world.report(TaskState::Complete, runs);
    let tick = world.now;
    for now in [Timestamp::from_nanos(tick.as_nanos() - 60_000_000_000), tick] {
        world.now = now;
        world.settle();
    }
    assert_eq!(world.count(|_| true), 1);
    world.wait(365 * 24 * 60 * MINUTE);
    world.work();
    world.report(TaskState::Complete, runs);
    world.now = tick.plus(MINUTE);
    world.settle();
    assert_eq!(world.service().runs.as_ref().unwrap().next_at, tick.plus(10 * MINUTE));
}

#[test]
fn a_run_that_hangs_or_loses_its_node_has_failed_and_is_not_repeated() {
    let mut world = running(job(|it| it.timeout = Some(MINUTE)));
    world.wait(MINUTE);
    assert_eq!((results(&world), world.count(Task::is_wanted)), (vec![(RunResult::Failed, 0)], 0));
    let mut world = running(job(|_| ()));
    let node = world.view().tasks().next().unwrap().node.unwrap();
    world.change_node(node.value(), |node| node.status.state = NodeState::Down);
    assert_eq!((results(&world), world.count(|_| true)), (vec![(RunResult::Failed, 0)], 1));
}

#[test]
fn a_change_of_a_scheduled_job_starts_no_run_and_stops_none() {
    let mut world = running(job(|_| ()));
    let mut changed = job(|it| it.cron = "@daily".into());
    changed.task.container.image = "web:2".into();
    world.deploy(changed);
    assert_eq!((world.count(|_| true), world.count(Task::is_wanted)), (1, 1));
    assert_eq!(world.service().runs.as_ref().unwrap().next_at, Timestamp::NEVER.plus(24 * 60 * MINUTE));
    let plan = Schedules.plan(&world.view(), world.now);
    assert!(plan.groups.is_empty() && plan.wake_at.is_some());
}

#[test]
fn a_run_that_finds_no_node_takes_the_corrected_spec() {
    let mut nowhere = job(|_| ());
    nowhere.task.placement.constraints.push("node.hostname==none".into());
    let mut world = running(nowhere);
    assert_eq!(world.running(), 0);
    world.deploy(job(|_| ()));
    world.work();
    world.report(TaskState::Complete, runs);
    assert_eq!(results(&world), [(RunResult::Succeeded, 0)]);
}

#[test]
fn a_suspended_schedule_lets_its_run_finish_and_starts_no_other() {
    let mut world = running(job(|_| ()));
    let suspended =
        ServiceSpec { labels: [(skep_model::SUSPENDED_LABEL.into(), "true".into())].into(), ..job(|_| ()) };
    world.deploy(suspended);
    world.report(TaskState::Complete, runs);
    world.wait(10 * MINUTE);
    assert_eq!(results(&world), [(RunResult::Succeeded, 0), (RunResult::Skipped, 1)]);
    world.deploy(job(|_| ()));
    assert_eq!(
        crate::health::ServiceHealth::of(&world.view(), &world.service(), world.now).problems.len(),
        0
    );
}

#[test]
fn a_run_outlasts_a_short_silence_of_its_node_and_none_starts_beside_it() {
    for returns in [true, false] {
        let mut world = running(job(|schedule| schedule.cron = "* * * * *".into()));
        let node = world.view().tasks().next().unwrap().node.unwrap().value();
        world.change_node(node, |node| node.status.message = skep_model::NodeMessage::Silent);
        world.set_state(node, NodeState::Down);
        world.wait(MINUTE);
        assert_eq!((results(&world)[0].0, world.count(|_| true)), (RunResult::Running, 1));
        if returns {
            world.set_state(node, NodeState::Ready);
            world.report(TaskState::Complete, runs);
        }
        world.wait(MINUTE);
        assert_eq!(results(&world)[0].0, if returns { RunResult::Succeeded } else { RunResult::Failed });
    }
}
