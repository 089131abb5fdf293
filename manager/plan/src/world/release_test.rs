//! Tests that the good version stays up when a release is bad.

use std::time::Duration;

use skep_model::{
    Change, Dependency, DependencyCondition, FailureAction, HealthCheck, HealthTest, NetworkId, NodeState,
    ObjectKey, RestartCondition, Route, ServiceId, ServiceSpec, Task, TaskState, UpdateConfig, UpdateOrder,
    UpdateState,
};

use super::fixture::{World, spec};

const SECOND: Duration = Duration::from_secs(1);

fn version(tag: u32, failure_action: FailureAction) -> ServiceSpec {
    let mut spec = spec(1);
    spec.task.container.image = format!("web:{tag}");
    spec.task.restart.delay = Duration::ZERO;
    spec.update =
        Some(UpdateConfig { order: UpdateOrder::StartFirst, failure_action, ..UpdateConfig::default() });
    spec
}

/// Runs one spec, and then lets the task of another one crash a second after its start.
fn crashed(first: ServiceSpec, second: ServiceSpec) -> World {
    let mut world = World::new(2);
    for spec in [first, second] {
        world.deploy(spec);
        world.work();
    }
    world.wait(SECOND);
    world.report(TaskState::Failed, |task| task.spec_version == 2);
    world.finish();
    world
}

fn serves(task: &Task) -> bool {
    task.is_wanted() && task.status.state == TaskState::Running
}

#[test]
fn a_version_that_crashes_at_its_start_does_not_stop_the_old_task() {
    for action in [FailureAction::Pause, FailureAction::Rollback] {
        let world = crashed(version(1, action), version(2, action));
        assert_eq!(world.count(|task| task.spec_version == 1), 1, "{action}");
        assert_eq!(
            (world.running(), world.count(|task| task.spec_version == 1 && serves(task))),
            (1, 1),
            "{action}"
        );
    }
}

#[test]
fn a_second_bad_release_is_rolled_back_to_the_version_that_serves() {
    let mut world = World::new(2);
    for tag in 1..=3 {
        world.deploy(version(tag, FailureAction::Rollback));
        world.work();
    }
    world.report(TaskState::Failed, |task| task.spec_version == 3);
    world.finish();
    assert_eq!(world.update().state, UpdateState::RollbackCompleted);
    assert_eq!((world.running(), world.count(|task| task.spec_version == 1 && serves(task))), (1, 1));
}

#[test]
fn a_rollback_finds_the_version_that_serves_while_its_node_has_not_reached_a_new_leader() {
    let mut world = World::new(2);
    for tag in 1..=3 {
        world.deploy(version(tag, FailureAction::Rollback));
        world.work();
    }
    (1..=2).for_each(|id| world.change_node(id, |node| node.status.state = NodeState::Unknown));
    world.report(TaskState::Failed, |task| task.spec_version == 3);
    assert_eq!(world.service().spec.task.container.image, "web:1");
}

#[test]
fn the_time_without_a_leader_proves_nothing_about_a_new_task() {
    let mut world = World::new(2);
    for tag in 1..=2 {
        world.deploy(version(tag, FailureAction::Pause));
        world.work();
    }
    world.leading_since = world.now.plus(60 * SECOND);
    world.wait(61 * SECOND);
    assert_eq!(world.count(serves), 2);
    world.wait(5 * SECOND);
    assert_eq!(world.count(|task| task.spec_version == 1 && serves(task)), 0);
}

#[test]
fn a_failed_version_does_not_become_the_previous_one() {
    let good = version(1, FailureAction::Pause);
    let mut world = crashed(good.clone(), version(2, FailureAction::Pause));
    world.deploy(version(3, FailureAction::Pause));
    assert_eq!(world.rollback_target().unwrap().task.container, good.task.container);
}

#[test]
fn a_version_that_exits_beside_the_old_task_has_failed() {
    let mut world = World::new(2);
    for tag in 1..=2 {
        let mut spec = version(tag, FailureAction::Pause);
        spec.task.restart.condition = RestartCondition::OnFailure;
        world.deploy(spec);
        world.work();
    }
    world.report(TaskState::Complete, |task| task.spec_version == 2);
    assert_eq!((world.update().state, world.running()), (UpdateState::Paused, 1));
}

#[test]
fn a_slot_gets_the_old_version_back_if_the_new_one_crashes_after_its_health_check() {
    let mut checked = version(2, FailureAction::Pause);
    checked.task.container.health =
        Some(HealthCheck { test: HealthTest::Shell("true".into()), ..Default::default() });
    let world = crashed(version(1, FailureAction::Pause), checked);
    assert_eq!(world.update().state, UpdateState::Paused);
    assert_eq!((world.running(), world.count(|task| task.spec_version == 1 && serves(task))), (1, 1));
}

#[test]
fn an_update_pauses_if_its_rollback_cannot_work() {
    let mut world = World::new(2);
    let mut second = version(2, FailureAction::Rollback);
    second.task.networks.clear();
    for spec in [version(1, FailureAction::Rollback), second] {
        world.deploy(spec);
        world.work();
    }
    let network = world.view().network(NetworkId::new(2)).unwrap().clone();
    world.write(vec![Change::Remove { key: ObjectKey::Network(network.id), version: network.meta.version }]);
    world.report(TaskState::Failed, |task| task.spec_version == 2);
    let update = world.update();
    assert!(
        update.state == UpdateState::Paused && update.message.contains("cannot be rolled back"),
        "{update:?}"
    );
}

#[test]
fn the_old_version_serves_and_heals_while_the_new_one_waits_for_a_failed_migration() {
    let (mut world, migration) = (World::new(2), ServiceId::new(78));
    let release = |world: &mut World, tag: u32| {
        let mut step =
            ServiceSpec { name: "migrate".into(), update: None, ..version(tag, FailureAction::Pause) };
        step.task.restart.condition = RestartCondition::None;
        let condition = DependencyCondition::CompletedSuccessfully;
        let depends_on = vec![Dependency { service: "migrate".into(), condition, required: true }];
        world.deploy_as(78, step);
        world.deploy(ServiceSpec { depends_on, update: None, ..version(tag, FailureAction::Pause) });
        world.work();
    };
    let web = |world: &World, version| {
        world.count(|task| task.service != migration && serves(task) && task.spec_version == version)
    };
    release(&mut world, 1);
    world.report(TaskState::Complete, |task| task.service == migration);
    world.work();
    release(&mut world, 2);
    world.report(TaskState::Failed, |task| task.service == migration && serves(task));
    for _ in 0..3 {
        assert_eq!((web(&world, 1), web(&world, 2)), (1, 0));
        world.wait(SECOND);
        world.report(TaskState::Failed, serves);
        world.work();
    }
    release(&mut world, 3);
    world.report(TaskState::Complete, |task| task.service == migration && serves(task));
    world.finish();
    assert_eq!((web(&world, 3), world.running()), (1, 1));
}

#[test]
fn an_update_that_interrupts_another_keeps_the_proven_task() {
    // The time decides the ids of the tasks, and with them their order in the slot.
    for millis in 1..=8 {
        let mut world = World::new(2);
        for tag in 1..=3 {
            world.wait(Duration::from_millis(millis));
            world.deploy(version(tag, FailureAction::Pause));
            world.work();
        }
        assert_eq!(world.count(|task| task.spec_version == 1 && serves(task)), 1, "{millis}");
    }
}

#[test]
fn a_task_serves_while_its_daemon_is_away_and_is_updated_afterwards() {
    for end in [NodeState::Ready, NodeState::Down] {
        let (mut world, mut spec) = (World::new(2), spec(2));
        world.deploy(spec.clone());
        world.work();
        world.change_node(1, |node| node.status.state = NodeState::Unknown);
        spec.task.container.image = "web:next".into();
        world.deploy(spec);
        world.finish();
        let old = |world: &World| world.count(|task| task.is_wanted() && task.spec_version == 1);
        assert_eq!((old(&world), world.update().state), (1, UpdateState::Updating));
        world.change_node(1, |node| node.status.state = end);
        world.finish();
        assert_eq!((old(&world), world.update().state), (0, UpdateState::Completed));
    }
}

#[test]
fn a_restart_is_no_release_to_go_back_from() {
    let mut world = World::new(2);
    let stop_first =
        Some(UpdateConfig { failure_action: FailureAction::Rollback, ..UpdateConfig::default() });
    let mut second = ServiceSpec { update: stop_first, ..version(2, FailureAction::Rollback) };
    for spec in [version(1, FailureAction::Rollback), second.clone()] {
        world.deploy(spec);
        world.finish();
    }
    let image = |spec: &ServiceSpec| spec.task.container.image.clone();
    let back = |world: &World| image(&world.rollback_target().unwrap());
    second.task.force_update = 1;
    world.deploy(second);
    assert_eq!(back(&world), "web:1");
    world.work();
    world.report(TaskState::Failed, serves);
    world.finish();
    assert_eq!(world.update().state, UpdateState::RollbackCompleted);
    assert_eq!((image(&world.service().spec), back(&world)), ("web:2".into(), "web:1".into()));
}

#[test]
fn a_corrected_port_replaces_only_the_tasks_that_wait_for_the_wrong_one() {
    let routed = |port| ServiceSpec {
        routes: vec![
            Route { host: "shop".into(), port, ..Route::default() },
            Route { host: "www".into(), port: 80, ..Route::default() },
        ],
        ..spec(2)
    };
    let mut world = World::new(1);
    world.deploy(routed(81));
    world.report(TaskState::Running, |task| task.slot == 1);
    world.deploy(routed(80));
    world.finish();
    assert_eq!(
        [1, 2].map(|slot| world.count(|it| serves(it) && (it.slot, it.spec_version) == (slot, slot.into()))),
        [1, 1]
    );
}
