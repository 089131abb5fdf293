//! Tests how releases fare whose file says nothing about updates.

use std::time::Duration;

use skep_model::{
    DEFAULT_ORDER_LABEL, Dependency, NodeData, NodeVolume, PreStartStep, ReleaseState, Route, STACK_LABEL,
    ServiceId, ServiceSpec, SlotPath, Task, TaskMessage, TaskState, TaskStatus, UpdateConfig, UpdateOrder,
    limits,
};

use super::compose_test::under_compose;
use super::fixture::{World, is_to_run, spec};
use super::volumes_test::db;
use crate::{Transition, update_config_of};

fn starting_first(replicas: u64, image: &str) -> ServiceSpec {
    let update = Some(UpdateConfig { order: UpdateOrder::StartFirst, ..UpdateConfig::default() });
    let mut spec = under_compose(ServiceSpec { update, ..spec(replicas) }, image);
    spec.labels.insert(DEFAULT_ORDER_LABEL.into(), "true".into());
    spec
}

#[test]
fn the_default_order_gives_way_to_a_volume_of_the_image_that_nobody_has_written_yet() {
    let mut world = World::new(1);
    world.deploy(starting_first(1, "redis:1"));
    world.finish();
    let order = |world: &World| update_config_of(&world.view(), &world.service()).order;
    assert_eq!(order(&world), UpdateOrder::StartFirst);
    let owner = Some(SlotPath { service: "web".into(), slot: 1, target: "/data".into() });
    let volumes = vec![NodeVolume { owner, dispensable: true, ..NodeVolume::default() }];
    world.change_node(1, |node| node.description.data = Some(NodeData { volumes, ..NodeData::default() }));
    assert_eq!(order(&world), UpdateOrder::StopFirst);
}

#[test]
fn the_default_order_gives_way_if_there_is_room_for_only_one_task() {
    let mut world = World::new(1);
    for image in ["web:1", "web:2"] {
        let mut large = starting_first(1, image);
        large.task.resources.reservations.memory_bytes = 6 << 30;
        world.deploy(large);
        world.finish();
    }
    assert_eq!((world.service().proven, world.running()), (2, 1));
}

#[test]
fn a_rollback_watches_only_its_first_replica() {
    let mut world = World::new(1);
    for image in ["web:1", "web:2"] {
        world.deploy(starting_first(4, image));
        world.finish();
    }
    let (view, target) = (world.view(), world.rollback_target().unwrap());
    world.write(Transition::back(&view, &world.service(), target, Default::default(), world.now).changes());
    world.settle();
    let is_left = |task: &Task| task.is_wanted() && task.spec_version == 2;
    world.work();
    assert_eq!(world.count(is_left), 4);
    world.wait(limits::UPDATE_MONITOR_DEFAULT);
    world.work();
    assert_eq!(world.count(is_left), 0);
}

#[test]
fn a_release_that_converts_data_is_reported_at_its_deadline_but_keeps_that_data_and_may_still_succeed() {
    let mut world = World::new(1);
    world.deploy(under_compose(db("rows", 1), "db:1"));
    world.finish();
    world.deploy(under_compose(db("rows", 1), "db:2"));
    world.report(TaskState::Shutdown, |task| !task.is_wanted());
    let message = TaskMessage::NeverHealthy { output: "converting".into() };
    world.first_task_says(TaskStatus { state: TaskState::Starting, message, ..TaskStatus::default() });
    let state = |world: &World| world.service().releases.wanted.state;
    world.wait(limits::READY_TIME - Duration::from_secs(1));
    assert!(state(&world).is_open());
    world.wait(Duration::from_secs(1));
    assert_eq!(state(&world), ReleaseState::Failed);
    assert_eq!(world.count(|task| task.is_wanted() && task.is_overdue()), 1);
    world.falls_silent(1);
    assert_eq!(world.count(|task| task.is_wanted() && task.spec_version == 1), 0);
    world.set_state(1, skep_model::NodeState::Ready);
    world.finish();
    assert_eq!((state(&world), world.service().proven), (ReleaseState::Proven, 2));
}

#[test]
fn a_service_with_the_image_of_a_migration_waits_for_it_unless_that_depends_on_it() {
    let (web, worker, broker) = (1, 2, 3);
    let release = |world: &mut World, tag: u32| {
        let of_shop = |name: &str| {
            let mut spec =
                under_compose(ServiceSpec { name: name.into(), ..spec(1) }, &format!("{name}@sha256:{tag}"));
            spec.labels.insert(STACK_LABEL.into(), "shop".into());
            spec
        };
        let depends_on =
            vec![Dependency { service: "broker".into(), required: true, ..Dependency::default() }];
        world.deploy_as(
            web,
            ServiceSpec { pre_start: vec![PreStartStep::default()], depends_on, ..of_shop("web") },
        );
        world.deploy_as(broker, of_shop("broker"));
        world.deploy_as(worker, of_shop("worker"));
        for _ in 0..3 {
            world.work();
            world.wait(limits::UPDATE_MONITOR_DEFAULT);
        }
    };
    let is_step =
        |task: &Task| task.service == ServiceId::new(web).steps() && task.status.state == TaskState::Running;
    let proven = |world: &World| {
        [web, worker, broker].map(|id| world.view().service(ServiceId::new(id)).unwrap().proven)
    };
    let mut world = World::new(1);
    for (tag, outcome, expected) in [
        (1, TaskState::Complete, [1, 1, 1]),
        (2, TaskState::Failed, [1, 1, 2]),
        (3, TaskState::Complete, [3, 3, 3]),
    ] {
        release(&mut world, tag);
        world.report(outcome, is_step);
        world.finish();
        assert_eq!(
            (proven(&world), world.count(|task| task.is_assigned() && is_to_run(task))),
            (expected, 0)
        );
    }
}

#[test]
fn new_tasks_have_to_pass_a_new_check_and_its_removal_replaces_none() {
    let mut world = World::new(1);
    for (check, expected) in [("", 1), ("/up", 2), ("", 2)] {
        let routes = vec![Route { check: check.into(), ..Route::at("shop.example.com").unwrap() }];
        world.deploy(ServiceSpec { routes, ..starting_first(1, "web:1") });
        world.finish();
        assert_eq!(world.count(|task| task.is_wanted() && task.spec_version == expected), 1, "{check}");
    }
}
