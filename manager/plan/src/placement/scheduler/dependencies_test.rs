//! Tests that tasks wait for the services that they depend on, but only at their first start.

use skep_model::{Dependency, DependencyCondition, ServiceId, ServiceMode, ServiceSpec, TaskState};

use super::fixture::Fixture;

const DB: ServiceId = ServiceId::new(80);

fn after_db(condition: DependencyCondition) -> ServiceSpec {
    let dependency = Dependency { service: "db".into(), condition, required: true };
    ServiceSpec { depends_on: vec![dependency], ..ServiceSpec::default() }
}

fn db(mode: ServiceMode) -> ServiceSpec {
    ServiceSpec { name: "db".into(), mode, ..ServiceSpec::default() }
}

#[test]
fn a_task_waits_for_a_service_to_run_and_never_again() {
    let mut world = Fixture::new(1, after_db(DependencyCondition::Healthy));
    let task = world.pending(1)[0];
    assert_eq!(world.schedule(), 0);
    assert_eq!(world.error(task), "waiting for service db, which does not exist");
    world.service(DB, db(ServiceMode::Replicated { replicas: 1 }));
    let own = world.on(DB, 1, TaskState::Starting);
    assert_eq!(world.schedule(), 0);
    assert_eq!(world.error(task), "waiting for service db to be healthy");
    world.change_task(own, |task| task.status.state = TaskState::Running);
    assert_eq!(world.schedule(), 1);
    // The service has run once, so its tasks restart regardless of the other service.
    world.change_task(task, |task| task.status.state = TaskState::Running);
    world.change_task(own, |task| task.status.state = TaskState::Failed);
    world.pending(1);
    assert_eq!(world.schedule(), 1);
}

#[test]
fn a_started_process_is_enough_where_no_health_is_asked_for() {
    let mut world = Fixture::new(1, after_db(DependencyCondition::Started));
    world.service(DB, db(ServiceMode::Replicated { replicas: 1 }));
    let own = world.on(DB, 1, TaskState::Preparing);
    world.pending(1);
    assert_eq!(world.schedule(), 0);
    world.change_task(own, |task| task.status.state = TaskState::Starting);
    assert_eq!(world.schedule(), 1);
}

#[test]
fn a_job_has_to_do_all_of_its_work() {
    let mut world = Fixture::new(1, after_db(DependencyCondition::CompletedSuccessfully));
    world.service(DB, db(ServiceMode::ReplicatedJob { max_concurrent: 2, total_completions: 2 }));
    let tasks: Vec<_> = (0..2)
        .map(|_| {
            world.task(DB, |task| {
                task.desired = TaskState::Complete;
                task.status.state = TaskState::Running;
            })
        })
        .collect();
    let waiting = world.pending(1)[0];
    world.change_task(tasks[0], |task| task.status.state = TaskState::Complete);
    assert_eq!(world.schedule(), 0);
    assert_eq!(world.error(waiting), "waiting for service db to complete successfully");
    world.change_task(tasks[1], |task| task.status.state = TaskState::Complete);
    assert_eq!(world.schedule(), 1);
}

#[test]
fn what_is_not_required_may_be_absent() {
    let mut spec = after_db(DependencyCondition::Started);
    spec.depends_on[0].required = false;
    let mut world = Fixture::new(1, spec);
    world.pending(1);
    assert_eq!(world.schedule(), 1);
}
