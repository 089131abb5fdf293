//! Tests of services that follow Compose's rules: first health checks and static addresses.

use skep_model::{
    ADDRESSES_LABEL, COMPOSE_LABEL, Change, NetworkId, NetworkSpec, NetworkTarget, NodeState, PreStartStep,
    STACK_LABEL, Service, ServiceSpec, Task, TaskState, UpdateConfig,
};

use super::fixture::{World, is_to_run, network, spec};
use super::volumes_test::db;
use crate::{taken_port, waits_for_health};

#[test]
fn only_a_release_that_can_be_undone_fails_for_its_first_health_check() {
    let strict = ServiceSpec { update: Some(UpdateConfig::default()), ..db("rows", 1) };
    for (mut spec, update_waits) in [(spec(1), false), (db("rows", 1), true), (strict, false)] {
        let mut world = World::new(1);
        let mut waits = |spec: &ServiceSpec| {
            world.deploy(spec.clone());
            let view = world.view();
            let waits = waits_for_health(&view, view.tasks().max_by_key(|task| task.spec_version).unwrap());
            world.finish();
            waits
        };
        spec.labels.insert(COMPOSE_LABEL.into(), "true".into());
        assert!(waits(&spec), "the first start");
        spec.task.force_update += 1;
        assert!(waits(&spec), "a restart");
        spec.task.container.image = "web:2".into();
        assert_eq!(waits(&spec), update_waits);
    }
}

#[test]
fn a_replica_without_data_fails_while_another_is_healthy() {
    let (mut world, labels) = (World::new(1), [(COMPOSE_LABEL.into(), "true".into())].into());
    world.deploy(ServiceSpec { labels, ..spec(2) });
    world.report(TaskState::Running, |task| task.slot == 1);
    assert_eq!(world.count(|task| task.slot == 2 && !waits_for_health(&world.view(), task)), 1);
}

#[test]
fn a_task_that_has_never_been_healthy_outlasts_a_failed_step() {
    let mut world = World::new(1);
    let mut web = ServiceSpec { labels: [(COMPOSE_LABEL.into(), "true".into())].into(), ..spec(1) };
    let id = world.deploy(web.clone());
    world.report(TaskState::Starting, is_to_run);
    (web.task.container.image, web.pre_start) = ("web:2".into(), vec![PreStartStep::default()]);
    world.deploy(web);
    world.report(TaskState::Failed, |task| task.service == id.steps());
    assert_eq!(world.count(|task| task.is_wanted() && task.status.state == TaskState::Starting), 1);
}

fn on_lan(name: &str, address: Option<&str>) -> ServiceSpec {
    let mut spec = ServiceSpec { name: name.into(), ..spec(if address.is_some() { 1 } else { 8 }) };
    spec.task.networks[0].target = NetworkTarget::Id(NetworkId::new(3));
    spec.labels.extend(address.map(|it| (ADDRESSES_LABEL.into(), it.into())));
    spec
}

fn with_dns() -> World {
    let mut world = World::new(2);
    let lan =
        NetworkSpec { name: "lan".into(), subnet: "172.20.0.0/24".parse().ok(), ..NetworkSpec::default() };
    world.write(vec![Change::Create(network(3, lan).into())]);
    world.deploy(on_lan("dns", Some("172.20.0.2")));
    world.deploy_as(78, on_lan("web", None));
    world.finish();
    world
}

fn has_address(task: &Task) -> bool {
    !task.status.state.is_ended() && task.networks.iter().any(|it| it.address.octets() == [172, 20, 0, 2])
}

#[test]
fn a_static_address_passes_from_task_to_task() {
    let mut world = with_dns();
    let holder =
        |world: &World| world.view().tasks().find(|it| has_address(it) && it.is_wanted()).unwrap().clone();
    let mut next = on_lan("dns", Some("172.20.0.2"));
    next.task.container.image = "web:2".into();
    world.deploy(next);
    assert_eq!(world.count(has_address), 1, "the old task is still stopping");
    world.report(TaskState::Shutdown, |task| !task.is_wanted());
    assert_eq!(holder(&world).spec_version, 2);
    world.report(TaskState::Failed, is_to_run);
    world.finish();
    let proven = holder(&world);
    assert_eq!((proven.spec_version, world.count(has_address)), (1, 1));
    world.change_node(proven.node.unwrap().value(), |node| node.status.state = NodeState::Down);
    assert_ne!(holder(&world).node, proven.node);
}

#[test]
fn an_address_that_is_not_free_is_refused_or_waited_for() {
    let mut world = with_dns();
    for (address, reason) in [
        ("172.20.0.2", "service dns has it"),
        ("172.20.0.6", "does not list"),
        ("172.20.0.1", "needs it for itself"),
        ("172.20.0.255", "needs it for itself"),
        ("172.21.0.9", "a subnet that contains it"),
    ] {
        assert!(
            taken_port(&world.view(), None, &on_lan("new", Some(address))).unwrap().ends_with(reason),
            "{address}"
        );
    }
    world.deploy_as(79, on_lan("new", Some("172.20.0.6")));
    assert_eq!(world.count(|task| task.status.error_text().contains("172.20.0.6: it is in use")), 1);
}

#[test]
fn a_pruned_service_keeps_its_address_until_the_steps_of_its_successor_are_done() {
    let mut world = with_dns();
    let in_stack = |name| {
        let mut spec = on_lan(name, Some("172.20.0.99"));
        spec.labels.insert(STACK_LABEL.into(), "lan".into());
        spec
    };
    let old = world.deploy_as(80, in_stack("old"));
    world.finish();
    let pruned = Service {
        pruned: Some(world.view().version()),
        ..Service::clone(world.view().service(old).unwrap())
    };
    world.write(vec![Change::Update(pruned.into())]);
    let new =
        world.deploy_as(81, ServiceSpec { pre_start: vec![PreStartStep::default()], ..in_stack("new") });
    world.work();
    assert_eq!(world.view().task_counts(old).running, 1);
    world.report(TaskState::Complete, |task| task.service == new.steps());
    world.work();
    assert_eq!([old, new].map(|id| world.view().task_counts(id).running), [0, 1]);
}
