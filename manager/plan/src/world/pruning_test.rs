//! Tests of when a service goes that a deployment or a rollback removes.

use std::time::Duration;

use skep_model::{
    Change, PreStartStep, ReleasePolicy, RevisionCause, RevisionOutcome, Route, Service, ServiceId,
    ServiceSpec, TaskState,
};

use super::fixture::World;
use super::history_test::{
    ALL_OR_NOTHING, crash, deploy, first_release, history, images, roll_back_first_service, service,
    with_step,
};
use super::volumes_test::db;
use crate::{NewRevision, roll_back};

#[test]
fn a_pruned_service_goes_after_the_release_or_when_its_volume_is_needed() {
    let cases = [
        (false, TaskState::Complete, [true, false]),
        (true, TaskState::Complete, [false, false]),
        (true, TaskState::Failed, [true, true]),
    ];
    for (has_volume, step, wanted) in cases {
        let with_data = |mut spec: ServiceSpec| {
            spec.task
                .container
                .mounts
                .extend(db("data", 1).task.container.mounts.into_iter().filter(|_| has_volume));
            spec
        };
        let mut world = World::new(1);
        deploy(&mut world, vec![service(1, 1), with_data(service(2, 1))], ReleasePolicy::default());
        world.finish();
        let old = |world: &World| world.view().service(ServiceId::new(2)).cloned();
        let pruned =
            Service { pruned: Some(world.view().version()), ..Service::clone(&old(&world).unwrap()) };
        world.write(vec![Change::Update(pruned.into())]);
        deploy(&mut world, vec![with_step(with_data(service(1, 2)))], ReleasePolicy::default());
        assert!(old(&world).is_some());
        world.report(step, |task| task.desired == TaskState::Complete);
        let after_step = old(&world).is_some();
        if step == TaskState::Failed {
            roll_back_first_service(&mut world);
        }
        world.finish();
        assert_eq!([after_step, old(&world).is_some()], wanted);
    }
}

#[test]
fn a_pruned_service_goes_when_a_volume_is_needed_that_only_its_old_task_has() {
    let with_data = |mut spec: ServiceSpec| {
        spec.task.container.mounts = db("data", 1).task.container.mounts;
        spec
    };
    let mut world = World::new(1);
    deploy(&mut world, vec![service(1, 1), with_data(service(2, 1))], ReleasePolicy::default());
    world.finish();
    // The next release has no volume, and fails before it replaces a task.
    deploy(&mut world, vec![service(1, 1), with_step(service(2, 2))], ReleasePolicy::default());
    world.report(TaskState::Failed, |task| task.desired == TaskState::Complete);
    let old = |world: &World| world.view().service(ServiceId::new(2)).cloned();
    let pruned = Service { pruned: Some(world.view().version()), ..Service::clone(&old(&world).unwrap()) };
    world.write(vec![Change::Update(pruned.into())]);
    assert_eq!(world.view().task_counts(ServiceId::new(2)).running, 2);
    deploy(&mut world, vec![with_data(service(1, 2))], ReleasePolicy::default());
    assert_eq!(old(&world), None);
}

#[test]
fn a_pruned_service_stays_while_a_successor_has_crashed_since_its_update() {
    let mut world = World::new(1);
    deploy(&mut world, vec![service(1, 1), service(2, 1), service(3, 1)], ReleasePolicy::default());
    world.finish();
    let old = |world: &World| world.view().service(ServiceId::new(3)).cloned();
    let pruned = Service { pruned: Some(world.view().version()), ..Service::clone(&old(&world).unwrap()) };
    world.write(vec![Change::Update(pruned.into())]);
    deploy(&mut world, vec![service(1, 2), with_step(service(2, 2))], ReleasePolicy::default());
    let first = ServiceId::new(1);
    let run = |world: &mut World, is_down: bool| {
        for _ in 0..8 {
            world.report(TaskState::Shutdown, |task| !task.is_wanted() && !task.status.state.is_ended());
            world.report(TaskState::Running, |task| {
                super::fixture::is_to_run(task) && !(is_down && task.service == first)
            });
            world.wait(std::time::Duration::from_secs(10));
        }
    };
    run(&mut world, false);
    world.report(TaskState::Failed, |task| task.service == first && task.status.state == TaskState::Running);
    world.report(TaskState::Complete, |task| task.desired == TaskState::Complete);
    run(&mut world, true);
    assert!(old(&world).is_some());
    run(&mut world, false);
    assert!(old(&world).is_none());
}

#[test]
fn a_rollback_lets_the_migration_of_an_added_service_finish() {
    let mut world = first_release();
    let added = ServiceSpec { pre_start: vec![PreStartStep::default()], ..service(3, 1) };
    deploy(&mut world, vec![service(1, 1), service(2, 2), added], ALL_OR_NOTHING);
    crash(&mut world, 2, 2);
    world.wait(Duration::from_secs(60));
    assert_eq!(history(&world)[1].2, RevisionOutcome::RolledBack);
    let id = ServiceId::new(3);
    assert_eq!(world.count(|task| task.service == id.steps() && task.is_wanted()), 1);
    world.report(TaskState::Complete, |task| task.service == id.steps());
    assert!(world.view().service(id).is_none());
    assert_eq!(world.count(|task| task.service == id && task.is_assigned()), 0);
}

#[test]
fn a_renamed_service_waits_for_the_migration_under_its_old_name() {
    let mut world = World::new(1);
    let on_rows = |number| ServiceSpec { task: db("rows", 1).task, ..service(number, 1) };
    let old = world.deploy_as(1, ServiceSpec { pre_start: vec![PreStartStep::default()], ..on_rows(1) });
    world.work();
    let pruned = Service { pruned: Some(world.view().version()), ..Service::clone(&world.service()) };
    world.write(vec![Change::Update(pruned.into())]);
    let new = world.deploy_as(2, on_rows(2));
    world.work();
    let running = |world: &World| [old.steps(), old, new].map(|id| world.view().task_counts(id).running);
    assert_eq!(running(&world), [1, 0, 0]);
    world.report(TaskState::Complete, |task| task.service == old.steps());
    world.work();
    assert_eq!(running(&world), [0, 0, 2]);
}

#[test]
fn a_step_is_finished_before_an_existing_service_takes_over_the_data() {
    let mut world = World::new(1);
    let on_rows = |number| ServiceSpec { task: db("rows", 1).task, ..service(number, 1) };
    let new = world.deploy_as(2, service(2, 1));
    world.finish();
    let old = world.deploy_as(1, ServiceSpec { pre_start: vec![PreStartStep::default(); 2], ..on_rows(1) });
    world.work();
    let pruned = Service { pruned: Some(world.view().version()), ..Service::clone(&world.service()) };
    world.write(vec![Change::Update(pruned.into())]);
    world.deploy_as(2, on_rows(2));
    world.work();
    let running = |world: &World, id, version| {
        world.count(|task| {
            (task.service, task.status.state) == (id, TaskState::Running) && task.spec_version >= version
        })
    };
    assert_eq!(
        [running(&world, old.steps(), 0), running(&world, new, 1), running(&world, new, 2)],
        [1, 2, 0]
    );
    world.report(TaskState::Complete, |task| task.service == old.steps());
    world.finish();
    assert_eq!([running(&world, old.steps(), 0), running(&world, new, 2)], [0, 2]);
    assert!(world.view().service(old).is_none());
}

#[test]
fn a_service_that_a_rollback_removes_stops_at_once_but_finishes_its_step() {
    let mut world = first_release();
    let added = ServiceId::new(3);
    let routes = vec![Route { port: 80, ..Route::at("shop.test").unwrap() }];
    let with = |third| vec![service(1, 1), service(2, 1), third];
    deploy(
        &mut world,
        with(ServiceSpec { routes: routes.clone(), ..service(3, 1) }),
        ReleasePolicy::default(),
    );
    world.finish();
    let pre_start = vec![PreStartStep::default(); 2];
    deploy(&mut world, with(ServiceSpec { routes, pre_start, ..service(3, 2) }), ReleasePolicy::default());
    let view = world.view();
    let new = NewRevision { cause: RevisionCause::Rollback, at: world.now, ..NewRevision::default() };
    world.write(
        roll_back(&view, view.stack_revision("shop", 1).unwrap(), new, Default::default()).unwrap().changes,
    );
    world.work();
    let view = world.view();
    assert_eq!([added, added.steps()].map(|id| view.task_counts(id).running), [0, 1]);
    assert_eq!(view.service(added).unwrap().served_routes(), []);
    let again = crate::Transition::to(&view, view.service(added).unwrap(), service(3, 3), world.now);
    assert_eq!(again.service().proven, 1, "the unmigrated release stands in for no other");
    world.report(TaskState::Complete, |task| task.service == added.steps());
    world.finish();
    assert!(world.view().service(added).is_none());
    assert_eq!(images(&world), ["web:1"; 4]);
}

#[test]
fn a_pruned_service_outlasts_the_loss_of_its_node_before_it_is_proven() {
    let mut world = World::new(1);
    let old = world.deploy_as(1, service(1, 1));
    world.work();
    let pruned = Service { pruned: Some(world.view().version()), ..Service::clone(&world.service()) };
    world.write(vec![Change::Update(pruned.into())]);
    world.deploy_as(2, service(2, 1));
    world.change_node(1, |node| node.status.state = skep_model::NodeState::Down);
    assert!(world.view().service(old).is_some());
}

#[test]
fn a_pruned_service_stays_while_its_proven_successor_is_stopped_by_hand() {
    let mut world = World::new(1);
    world.deploy_as(3, service(3, 1));
    deploy(&mut world, vec![service(1, 1)], ReleasePolicy::default());
    world.finish();
    let old = |world: &World| world.view().service(ServiceId::new(3)).cloned();
    let pruned = Service { pruned: Some(world.view().version()), ..Service::clone(&old(&world).unwrap()) };
    world.write(vec![Change::Update(pruned.into())]);
    deploy(&mut world, vec![with_step(service(1, 2)), service(2, 1)], ReleasePolicy::default());
    world.wait(Duration::from_secs(60));
    world.deploy_as(
        2,
        ServiceSpec { mode: skep_model::ServiceMode::Replicated { replicas: 0 }, ..service(2, 1) },
    );
    world.report(TaskState::Complete, |task| task.desired == TaskState::Complete);
    world.finish();
    assert!(old(&world).is_some());
    world.deploy_as(2, service(2, 1));
    world.finish();
    assert!(old(&world).is_none());
}
