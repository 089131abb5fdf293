//! Tests of the problems that services are found to have.

use std::time::Duration;

use skep_model::{
    JobHistory, PortConfig, PortMode, Protocol, RestartCondition, Service, ServiceMode, Severity, TaskState,
};

use super::fixture::{World, spec};
use crate::status::health::{ServiceHealth, ServiceState};

fn health(world: &World) -> (ServiceState, Vec<&'static str>) {
    let service = world.service();
    let health = ServiceHealth::of(&world.view(), &service, world.now);
    assert!(
        health.problems.iter().all(|it| it.finding(&world.view(), &service).severity == Severity::Warning)
    );
    (health.state, health.problems.iter().map(|it| it.code()).collect())
}

fn crash(world: &mut World) {
    world.report(TaskState::Failed, |task| task.status.state == TaskState::Running);
    world.settle();
}

#[test]
fn a_crash_loop_stays_a_problem_while_its_task_runs_again() {
    let mut world = World::new(1);
    let mut spec = spec(1);
    spec.task.restart.delay = Duration::ZERO;
    world.deploy(spec);
    world.settle();
    assert_eq!(health(&world), (ServiceState::Waiting, vec![]));
    world.work();
    assert_eq!(health(&world), (ServiceState::Ok, vec![]));
    for _ in 0..2 {
        crash(&mut world);
        assert_eq!(health(&world), (ServiceState::Failing, vec!["crashing"]));
        for _ in 0..5 {
            world.wait(Duration::from_secs(1));
            world.work();
        }
    }
    assert_eq!((world.running(), health(&world)), (1, (ServiceState::Failing, vec!["crashing"])));
    world.wait(Duration::from_secs(61));
    assert_eq!(health(&world), (ServiceState::Ok, vec![]));
}

#[test]
fn a_slow_crash_loop_is_a_problem_without_gaps() {
    let mut world = World::new(1);
    let mut spec = spec(1);
    spec.task.restart.delay = Duration::ZERO;
    world.deploy(spec);
    world.finish();
    for crashes in 1..=5 {
        crash(&mut world);
        for _ in 0..30 {
            world.wait(Duration::from_secs(10));
            world.work();
            assert_eq!(health(&world).1 == ["crashing"], crashes >= 3, "after {crashes} crashes");
        }
    }
    world.wait(Duration::from_secs(301));
    assert_eq!(health(&world), (ServiceState::Ok, vec![]));
}

#[test]
fn a_task_that_is_not_restarted_stays_a_problem() {
    let mut world = World::new(1);
    let mut spec = spec(1);
    spec.task.restart.condition = RestartCondition::None;
    world.deploy(spec);
    world.finish();
    crash(&mut world);
    world.wait(Duration::from_secs(600));
    assert_eq!(health(&world), (ServiceState::Failing, vec!["not-restarted"]));
}

#[test]
fn a_failed_job_stays_a_problem_and_its_task_counts_once() {
    let mut world = World::new(1);
    let mut spec = spec(1);
    spec.mode = ServiceMode::ReplicatedJob { max_concurrent: 1, total_completions: 1 };
    spec.task.restart.condition = RestartCondition::None;
    world.deploy(spec);
    world.report(TaskState::Failed, |_| true);
    for seconds in [0, 600] {
        world.wait(Duration::from_secs(seconds));
        assert_eq!(health(&world), (ServiceState::Failing, vec!["run-failed"]));
    }
    let cause = ServiceHealth::of(&world.view(), &world.service(), world.now).cause;
    assert!(cause.starts_with("1 failed"), "{cause}");
}

#[test]
fn a_task_that_its_node_rejects_is_blocked() {
    let mut world = World::new(1);
    world.deploy(spec(1));
    world.report(TaskState::Rejected, |_| true);
    assert_eq!(health(&world), (ServiceState::Failing, vec!["blocked"]));
}

#[test]
fn a_task_that_fits_no_node_is_blocked() {
    let mut world = World::new(1);
    let mut spec = spec(1);
    spec.task.placement.constraints.push("node.labels.zone == nowhere".into());
    world.deploy(spec);
    world.settle();
    assert_eq!(health(&world), (ServiceState::Waiting, vec!["blocked"]));
}

#[test]
fn a_full_node_that_an_update_has_skipped_is_a_problem_until_it_follows() {
    let (mut world, mut spec) = (World::new(2), spec(1));
    spec.mode = ServiceMode::Global;
    world.deploy(spec.clone());
    world.finish();
    world.change_node(2, |node| node.description.disk_full = true);
    assert_eq!(health(&world), (ServiceState::Ok, vec![]));
    spec.task.container.image = "web:2".into();
    world.deploy(spec);
    world.finish();
    assert_eq!(health(&world), (ServiceState::Ok, vec!["outdated"]));
    world.change_node(2, |node| node.description.disk_full = false);
    world.finish();
    assert_eq!(health(&world), (ServiceState::Ok, vec![]));
}

/// The topic of each finding, and whether it is an outage.
fn found(world: &World) -> Vec<(String, bool)> {
    let findings = crate::status::health::findings(&world.view(), &world.service(), world.now);
    findings.into_iter().map(|finding| (finding.topic, finding.is_outage)).collect()
}

#[test]
fn a_server_that_has_exited_is_down_but_a_script_is_done() {
    for is_server in [true, false] {
        let (mut world, mut spec) = (World::new(1), spec(1));
        spec.task.restart.condition = RestartCondition::OnFailure;
        if is_server {
            let (protocol, mode) = (Protocol::Tcp, PortMode::Ingress);
            spec.endpoint.ports.push(PortConfig { protocol, target: 80, published: 80, mode, address: None });
        }
        world.deploy(spec);
        world.finish();
        world.report(TaskState::Complete, |_| true);
        assert_eq!(found(&world), Vec::from_iter(is_server.then(|| ("not-restarted".into(), true))));
        assert_eq!(health(&world).0 == ServiceState::Ok, !is_server);
    }
}

#[test]
fn missing_tasks_are_a_problem_without_any_known_cause() {
    let mut world = World::new(1);
    world.deploy(spec(2));
    world.wait(Duration::from_secs(299));
    assert_eq!(found(&world), [], "a first start may take a while");
    world.wait(Duration::from_secs(1));
    assert_eq!(found(&world), [("down".into(), true)]);
    world.finish();
    world.report(TaskState::Complete, |task| task.slot == 1);
    world.wait(Duration::from_secs(29));
    assert_eq!(found(&world), []);
    world.wait(Duration::from_secs(1));
    assert_eq!(found(&world), [("degraded".into(), false)]);
    world.work();
    assert_eq!(found(&world), []);
    world.deploy(spec(0));
    world.wait(Duration::from_secs(600));
    assert_eq!(found(&world), []);
}

#[test]
fn a_service_that_waits_out_its_window_stays_down_and_names_the_next_attempt() {
    let (mut world, mut spec) = (World::new(1), spec(1));
    spec.task.restart.delay = Duration::ZERO;
    (spec.task.restart.attempts_max, spec.task.restart.window) = (1, Duration::from_secs(3600));
    world.deploy(spec);
    world.finish();
    for _ in 0..2 {
        crash(&mut world);
        world.work();
    }
    world.wait(Duration::from_secs(1200));
    assert_eq!(found(&world), [("crashing".into(), true)]);
    let cause = crate::status::health::problems(&world.view(), &world.service(), world.now)[0].to_string();
    assert!(cause.ends_with("the next attempt is in 40 minutes"), "{cause}");
}

#[test]
fn a_deployment_whose_run_succeeds_ends_the_problem_of_an_earlier_run() {
    let mut world = World::new(1);
    let mut spec = spec(1);
    spec.mode = ServiceMode::ReplicatedJob { max_concurrent: 1, total_completions: 1 };
    spec.task.restart.condition = RestartCondition::None;
    world.deploy(spec.clone());
    world.report(TaskState::Failed, |_| true);
    let failed = crate::current_run(&world.view(), &world.service()).unwrap();
    spec.task.container.image = "corrected".into();
    world.deploy(spec);
    world.report(TaskState::Complete, |task| !task.status.state.is_ended());
    let mut service = Service::clone(&world.service());
    service.runs = Some(JobHistory { records: vec![failed], ..JobHistory::default() }.into());
    assert_eq!(ServiceHealth::of(&world.view(), &service, world.now).problems, []);
}
