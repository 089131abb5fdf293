//! Tests of services that follow Compose's rules: first health checks and static addresses.

use std::time::Duration;

use skep_model::{
    ADDRESSES_LABEL, COMPOSE_LABEL, Change, NetworkId, NetworkSpec, NetworkTarget, NodeId, NodeState,
    PreStartStep, RestartCondition, STACK_LABEL, Service, ServiceMode, ServiceSpec, Task, TaskMessage,
    TaskState, UpdateConfig, UpdateOrder,
};

use super::fixture::{World, is_to_run, network, spec};
use super::volumes_test::db;
use crate::{dismiss_dead_replicas, readopt_tasks, taken_port, waits_for_health};

#[test]
fn only_a_release_that_can_be_undone_fails_for_its_first_health_check() {
    for mut spec in [spec(1), db("rows", 1)] {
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
        assert!(!waits(&spec), "an update");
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

pub(super) fn under_compose(mut spec: ServiceSpec, image: &str) -> ServiceSpec {
    spec.labels.insert(COMPOSE_LABEL.into(), "true".into());
    spec.task.container.image = image.into();
    spec
}

/// Agents stop what is not wanted, and start programs whose health checks do not pass.
pub(super) fn start_unhealthy(world: &mut World) {
    world.report(TaskState::Shutdown, |task| !task.is_wanted() && !task.status.state.is_ended());
    world.report(TaskState::Starting, |task| is_to_run(task) && task.status.state < TaskState::Starting);
}

fn fail_checks(world: &mut World) {
    for task in world.view().tasks() {
        let mut task = Task::clone(task);
        task.status.message = TaskMessage::NeverHealthy { output: "curl: not found".into() };
        world.write(vec![Change::Update(task.into())]);
    }
}

#[test]
fn replicas_that_serve_without_being_healthy_are_replaced_in_the_usual_order() {
    for (order, least) in [(UpdateOrder::StopFirst, 2), (UpdateOrder::StartFirst, 3)] {
        let mut world = World::new(1);
        let web = ServiceSpec { update: Some(UpdateConfig { order, ..UpdateConfig::default() }), ..spec(3) };
        world.deploy(under_compose(web.clone(), "web:1"));
        start_unhealthy(&mut world);
        fail_checks(&mut world);
        world.deploy(under_compose(web, "web:2"));
        for old in [3, 2, 1] {
            assert_eq!(
                world.count(|task| task.is_wanted() && task.status.state == TaskState::Starting),
                least
            );
            start_unhealthy(&mut world);
            assert_eq!(world.count(|task| task.spec_version == 2), 4 - old);
            assert_eq!(world.count(|task| task.is_wanted() && task.spec_version == 1), old + least - 3);
            fail_checks(&mut world);
            world.wait(Duration::from_secs(5));
        }
        assert_eq!(world.count(|task| task.is_wanted() && task.spec_version == 1), 0);
    }
}

#[test]
fn start_first_keeps_an_old_task_that_is_still_in_its_first_health_checks() {
    let start_checks = |world: &mut World| {
        start_unhealthy(world);
        for task in world.view().tasks() {
            let mut task = Task::clone(task);
            task.status.message = TaskMessage::WaitingForHealth;
            world.write(vec![Change::Update(task.into())]);
        }
        world.wait(Duration::from_secs(6));
    };
    let mut world = World::new(1);
    let update = Some(UpdateConfig { order: UpdateOrder::StartFirst, ..UpdateConfig::default() });
    let web = ServiceSpec { update, ..spec(1) };
    world.deploy(under_compose(web.clone(), "web:1"));
    start_checks(&mut world);
    world.deploy(under_compose(web, "web:2"));
    start_checks(&mut world);
    assert_eq!(world.count(|task| task.is_wanted() && task.status.state == TaskState::Starting), 2);
    world.report(TaskState::Running, |task| task.spec_version == 2);
    assert_eq!(world.count(|task| task.is_wanted() && task.spec_version == 1), 0);
}

#[test]
fn no_pause_or_stop_gives_data_that_is_being_converted_to_the_old_version() {
    for is_paused in [false, true] {
        let mut world = World::new(1);
        world.deploy(under_compose(db("rows", 1), "db:1"));
        world.finish();
        let next = under_compose(db("rows", 1), "db:2");
        world.deploy(next.clone());
        start_unhealthy(&mut world);
        let mut service = Service::clone(&world.service());
        service.update.as_mut().unwrap().held = is_paused;
        world.write(vec![Change::Update(service.into())]);
        for replicas in [1, 0, 1] {
            if replicas != world.service().spec.mode.replicas().unwrap() {
                world.deploy(ServiceSpec { mode: ServiceMode::Replicated { replicas }, ..next.clone() });
            }
            start_unhealthy(&mut world);
            let wanted =
                |version| world.count(|task| task.is_wanted() && task.spec_version == version) as u64;
            assert_eq!([wanted(1), wanted(2)], [0, replicas]);
        }
        world.write(crate::Transition::restart(&world.view(), &world.service(), world.now).changes());
        world.finish();
        let view = world.view();
        assert!(view.tasks().all(|task| task.spec_version != 3), "that is the old version, restarted");
        assert_eq!(world.count(|task| task.spec_version == 4 && task.status.state == TaskState::Running), 1);
    }
}

#[test]
fn a_conversion_goes_on_after_a_crash_while_the_next_release_waits() {
    let mut world = World::new(1);
    world.deploy(under_compose(db("rows", 1), "db:1"));
    world.finish();
    let id = world.deploy(under_compose(db("rows", 1), "db:2"));
    start_unhealthy(&mut world);
    world.deploy(ServiceSpec {
        pre_start: vec![PreStartStep::default()],
        ..under_compose(db("rows", 1), "db:3")
    });
    world.report(TaskState::Failed, |task| task.status.state == TaskState::Starting);
    let wanted =
        |version| world.count(|task| task.service == id && task.is_wanted() && task.spec_version == version);
    assert_eq!([wanted(1), wanted(2)], [0, 1]);
}

/// The images of the service's wanted tasks, by slot.
fn images(world: &World) -> Vec<String> {
    let view = world.view();
    let mut tasks: Vec<_> = view.wanted_tasks(world.service().id).collect();
    tasks.sort_by_key(|task| task.slot);
    tasks.iter().map(|task| view.task_spec(task).unwrap().task.container.image.clone()).collect()
}

fn stop_and_start(world: &mut World) {
    let spec = ServiceSpec::clone(&world.service().spec);
    world.deploy(ServiceSpec { mode: ServiceMode::Replicated { replicas: 0 }, ..spec.clone() });
    start_unhealthy(world);
    world.deploy(spec);
    start_unhealthy(world);
}

fn converting(replicas: u64) -> World {
    let mut world = World::new(1);
    world.deploy(under_compose(db("rows{{.Task.Slot}}", replicas), "db:1"));
    world.finish();
    world.deploy(under_compose(db("rows{{.Task.Slot}}", replicas), "db:2"));
    start_unhealthy(&mut world);
    world
}

#[test]
fn a_failed_release_leaves_the_data_with_the_one_that_it_has_interrupted() {
    let is_starting = |task: &Task| task.status.state == TaskState::Starting;
    for pre_start in [vec![PreStartStep::default()], Vec::new()] {
        let mut world = converting(1);
        world.deploy(ServiceSpec { pre_start, ..under_compose(db("rows{{.Task.Slot}}", 1), "db:3") });
        start_unhealthy(&mut world);
        world.report(TaskState::Failed, |task| is_starting(task) && task.spec_version != 2);
        start_unhealthy(&mut world);
        assert_eq!(images(&world), ["db:2"]);

        world.report(TaskState::Failed, is_starting);
        assert_eq!(images(&world), ["db:2"], "after a crash");
        stop_and_start(&mut world);
        assert_eq!((images(&world), world.count(is_starting)), (vec!["db:2".to_owned()], 1), "after a stop");

        world.finish();
        world.write(crate::Transition::restart(&world.view(), &world.service(), world.now).changes());
        world.finish();
        let view = world.view();
        let running: Vec<_> = view.tasks().filter(|task| task.status.state == TaskState::Running).collect();
        assert_eq!(view.task_spec(running[0]).unwrap().task.force_update, 1);
        assert_eq!(images(&world), ["db:2"], "after a restart");

        let target = world.rollback_target().unwrap();
        world.write(
            crate::Transition::back(&view, &world.service(), target, Default::default(), world.now).changes(),
        );
        world.finish();
        stop_and_start(&mut world);
        assert_eq!(images(&world), ["db:1"], "after a rollback");
    }
}

#[test]
fn an_added_replica_does_not_bring_the_old_version_to_data_that_is_being_converted() {
    for (volume, added) in [("rows", "db:2"), ("rows{{.Task.Slot}}", "db:1")] {
        let mut world = World::new(1);
        world.deploy(under_compose(db(volume, 1), "db:1"));
        world.finish();
        for replicas in [1, 2] {
            world.deploy(under_compose(db(volume, replicas), "db:2"));
            start_unhealthy(&mut world);
        }
        assert_eq!(images(&world), ["db:2", added]);
    }
}

#[test]
fn a_stop_does_not_spread_a_paused_release_to_data_that_it_has_not_opened() {
    let mut world = converting(3);
    let mut service = Service::clone(&world.service());
    service.update.as_mut().unwrap().held = true;
    world.write(vec![Change::Update(service.into())]);
    stop_and_start(&mut world);
    assert_eq!(images(&world), ["db:2", "db:1", "db:1"]);
}

fn without_restart(replicas: u64) -> ServiceSpec {
    let mut spec = under_compose(spec(replicas), "web:1");
    spec.task.restart.condition = RestartCondition::None;
    spec
}

#[test]
fn a_migration_on_a_lost_node_runs_again_only_on_request() {
    let lose_node = |is_awaited: bool| {
        let mut world = World::new(2);
        let mut script = without_restart(1);
        script.labels.insert(skep_model::STACK_LABEL.into(), "shop".into());
        let mut other = ServiceSpec { name: "other".into(), ..script.clone() };
        let condition = skep_model::DependencyCondition::CompletedSuccessfully;
        other.depends_on.push(skep_model::Dependency { service: "web".into(), condition, required: true });
        world.deploy(script);
        world.finish();
        if is_awaited {
            world.deploy_as(78, other);
        }
        world.set_state(1, NodeState::Down);
        world
    };
    let moved = |world: &World| world.count(|task| task.node == Some(NodeId::new(2)));
    let mut world = lose_node(true);
    assert_eq!(
        (moved(&world), world.count(|task| task.status.error_text().ends_with("skep restart web"))),
        (0, 1)
    );
    let view = world.view();
    assert!(!readopt_tasks(&view, view.node(NodeId::new(1)).unwrap(), &[], world.now).is_empty());
    world.write(crate::Transition::restart(&view, &world.service(), world.now).changes());
    world.settle();
    assert_eq!(moved(&world), 1);
    assert_eq!(moved(&lose_node(false)), 1);
}

#[test]
fn without_a_policy_a_failure_is_restarted_unless_it_has_half_filled_a_volume() {
    for (is_default, fills_new_data, is_restarted) in
        [(true, false, true), (true, true, false), (false, true, true)]
    {
        let mut spec = under_compose(spec(1), "web:1");
        spec.task.restart.condition = RestartCondition::OnFailure;
        spec.labels.extend(is_default.then(|| (skep_model::DEFAULT_RESTART_LABEL.into(), "true".into())));
        let mut world = World::new(1);
        world.deploy(spec);
        let mut task = skep_model::Task::clone(world.view().tasks().next().unwrap());
        task.status.state = TaskState::Failed;
        task.status.container =
            Some(Box::new(skep_model::ContainerStatus { fills_new_data, ..Default::default() }));
        world.write(vec![skep_model::Change::Update(task.into())]);
        world.wait(Duration::from_secs(6));
        assert_eq!(world.view().tasks().count() == 2, is_restarted);
        assert_eq!(world.service().releases.wanted.state == skep_model::ReleaseState::Failed, !is_restarted);
    }
}

#[test]
fn only_the_dead_replica_is_started_again() {
    let mut world = World::new(1);
    world.deploy(without_restart(3));
    world.finish();
    world.report(TaskState::Failed, |task| task.slot == 1);
    world.report(TaskState::Complete, |task| task.slot == 2);
    world.write(dismiss_dead_replicas(&world.view(), &world.service(), world.now));
    world.settle();
    assert_eq!([1, 2, 3].map(|slot| world.count(|task| task.slot == slot && is_to_run(task))), [1, 0, 0]);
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
    let prepared_on = world.view().tasks().find(|task| task.spec_version == 2).unwrap().node;
    world.report(TaskState::Shutdown, |task| !task.is_wanted());
    assert_eq!((holder(&world).spec_version, holder(&world).node), (2, prepared_on));
    world.report(TaskState::Failed, is_to_run);
    world.finish();
    let proven = holder(&world);
    assert_eq!((proven.spec_version, world.count(has_address)), (1, 1));
    world.change_node(proven.node.unwrap().value(), |node| node.status.state = NodeState::Down);
    assert_ne!(holder(&world).node, proven.node);
}

#[test]
fn a_task_keeps_its_static_address_if_its_successor_cannot_be_prepared() {
    let mut world = with_dns();
    world.prepares = false;
    let mut next = on_lan("dns", Some("172.20.0.2"));
    next.task.container.image = "web:typo".into();
    world.deploy(next);
    world.report(TaskState::Rejected, |task| task.spec_version == 2);
    assert!(world.update().state.is_paused());
    assert_eq!(world.count(|task| has_address(task) && task.is_wanted() && task.restarts.is_none()), 1);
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
