//! Tests what proves a release, what waits for that, and the states of releases from older formats.

use std::collections::BTreeSet;
use std::time::Duration;

use skep_model::{
    Change, ContainerStatus, PortConfig, PortMode, Protocol, ReleaseState, RevisionOutcome, Route,
    STACK_LABEL, Service, ServiceId, ServiceSpec, Task, TaskState, UpdateConfig, UpdateOrder,
};

use super::fixture::{World, is_to_run, spec};
use crate::{NoRollback, RollbackOptions, monitor_time, rollback_target};

fn version(tag: u32) -> ServiceSpec {
    let mut spec = ServiceSpec { labels: [(STACK_LABEL.into(), "shop".into())].into(), ..spec(1) };
    spec.task.container.image = format!("web:{tag}");
    spec
}

fn proven(spec: ServiceSpec) -> World {
    let mut world = World::new(1);
    world.deploy(spec);
    world.finish();
    world
}

fn state(world: &World) -> ReleaseState {
    world.service().releases.wanted.state
}

fn runs(task: &Task) -> bool {
    task.status.state == TaskState::Running
}

fn report_running_time(world: &mut World, monitored_ms: u64) {
    let mut task = Task::clone(world.view().tasks().find(|task| runs(task)).unwrap());
    task.status.container =
        Some(Box::new(ContainerStatus { monitored_ms: Some(monitored_ms), ..Default::default() }));
    world.write(vec![Change::Update(task.into())]);
    world.settle();
}

#[test]
fn only_the_nodes_report_proves_a_release() {
    let mut world = World::new(1);
    let asked =
        |world: &World| monitor_time(&world.view(), world.view().tasks().find(|task| runs(task)).unwrap());
    for tag in [1, 2] {
        world.deploy(version(tag));
        world.work();
        report_running_time(&mut world, 0);
        world.wait(Duration::from_secs(3600));
        assert_eq!((state(&world), asked(&world)), (ReleaseState::RollingOut, Some(Duration::from_secs(5))));
        report_running_time(&mut world, 5_000);
        assert_eq!((state(&world), asked(&world)), (ReleaseState::Proven, None));
    }
    world.deploy(version(3));
    world.work();
    report_running_time(&mut world, 0);
    world.wait(Duration::from_secs(3600));
    world.report(TaskState::Failed, runs);
    assert_eq!(state(&world), ReleaseState::Failed, "the leader's clock does not make the crash a late one");
}

#[test]
fn a_first_release_fails_with_its_third_crash_and_may_still_recover() {
    let mut world = World::new(1);
    world.deploy(version(1));
    for wanted in [ReleaseState::RollingOut, ReleaseState::RollingOut, ReleaseState::Failed] {
        world.work();
        world.wait(Duration::from_secs(3));
        world.report(TaskState::Failed, runs);
        assert_eq!(state(&world), wanted);
        world.wait(Duration::from_secs(5));
    }
    world.finish();
    assert_eq!(state(&world), ReleaseState::Proven);
}

#[test]
fn a_release_that_began_in_an_older_format_ends_in_the_new_one() {
    let tasks = |world: &World| BTreeSet::from_iter(world.view().tasks().map(|task| (task.id, task.desired)));
    // Format 9 stored which release is proven.
    for format in [8, 9] {
        for (end, wanted) in [
            (TaskState::Running, (ReleaseState::Proven, RevisionOutcome::Succeeded)),
            (TaskState::Failed, (ReleaseState::Failed, RevisionOutcome::Failed)),
        ] {
            let mut world = World::new(1);
            world.deploy(version(1));
            world.finish();
            world.deploy(version(2));
            world.report(TaskState::Shutdown, |task| !task.is_wanted());
            world.report(end, is_to_run);
            let before = tasks(&world);
            let proven = if format == 9 { world.service().proven } else { 0 };
            world.migrate(Service { proven, ..Service::clone(&world.service()) });
            world.settle();
            assert_eq!(tasks(&world), before);
            world.finish();
            let outcome = world.view().stack_revisions("shop").last().unwrap().outcome;
            assert_eq!((world.service().releases.wanted.state, outcome), wanted, "format {format}");
            assert_eq!(world.rollback_target(), Some(version(1)));
        }
    }
}

fn publishing(tag: u32, address: &str) -> ServiceSpec {
    let mut spec = version(tag);
    let address = address.parse().ok();
    spec.endpoint.ports.push(PortConfig {
        protocol: Protocol::Tcp,
        target: 80,
        published: 8080,
        mode: PortMode::Ingress,
        address,
    });
    spec
}

#[test]
fn a_port_is_narrowed_at_once_but_widened_only_by_a_success() {
    for (from, to) in [("", "127.0.0.1"), ("127.0.0.1", "")] {
        let mut world = proven(publishing(1, from));
        world.deploy(publishing(2, to));
        assert_eq!(world.service().endpoint.ports[0].address, "127.0.0.1".parse().ok());
        world.finish();
        assert_eq!(world.service().endpoint.ports[0].address, to.parse().ok());
        assert_eq!(world.rollback_target(), Some(publishing(1, "127.0.0.1")));
    }
}

#[test]
fn a_port_moves_to_another_service_when_that_is_proven() {
    let mut world = proven(publishing(1, ""));
    let ports = |world: &World| {
        [77, 78].map(|id| world.view().service(ServiceId::new(id)).unwrap().endpoint.ports.len())
    };
    world.write(crate::Transition::to(&world.view(), &world.service(), version(2), world.now).changes());
    world.deploy_as(78, ServiceSpec { name: "site".into(), ..publishing(2, "") });
    world.work();
    assert_eq!((ports(&world), state(&world)), ([1, 0], ReleaseState::Waiting));
    world.finish();
    assert_eq!((ports(&world), state(&world)), ([0, 1], ReleaseState::Proven));
}

/// A route whose path ends in `!` is restricted.
fn routed(tag: u32, paths: &[&str]) -> ServiceSpec {
    let route = |path: &&str| Route {
        port: 80,
        allow: Vec::from_iter(path.ends_with('!').then(|| "10.0.0.0/8".into())),
        ..Route::at(&format!("shop.test{}", path.trim_end_matches('!'))).unwrap()
    };
    ServiceSpec { routes: paths.iter().map(route).collect(), ..version(tag) }
}

#[test]
fn a_failed_release_adds_its_restrictions_and_opens_nothing() {
    for (old, new, meanwhile) in [
        (&["/!"][..], &["/"][..], &["/!"][..]),
        (&["/"], &["/", "/admin!"], &["/", "/admin!"]),
        (&["/!"], &["/!", "/public"], &["/!"]),
        (&["/!", "/public"], &["/!"], &["/!", "/public!"]),
        (&["/old"], &["/new"], &["/old"]),
    ] {
        let mut world = proven(routed(1, old));
        world.deploy(routed(2, new));
        world.work();
        world.report(TaskState::Failed, runs);
        assert_eq!(world.service().served_routes(), routed(1, meanwhile).routes);
        assert_eq!(world.rollback_target(), Some(routed(1, old)));
    }
}

#[test]
fn a_redirect_does_not_begin_before_its_target() {
    let mut world = proven(routed(1, &["/old"]));
    let mut moved = routed(2, &["/old", "/new"]);
    moved.routes[0].redirect = "https://shop.test/new".into();
    world.deploy(moved.clone());
    world.work();
    assert_eq!(world.service().served_routes(), routed(1, &["/old"]).routes);
    world.finish();
    assert_eq!(world.service().served_routes(), moved.routes);
}

#[test]
fn a_rollback_that_would_only_open_a_path_is_refused() {
    let mut world = proven(routed(1, &["/"]));
    world.deploy(routed(1, &["/", "/admin!"]));
    let target = |lift_restrictions| {
        let options = RollbackOptions { lift_restrictions, ..RollbackOptions::default() };
        rollback_target(&world.view(), &world.service(), options).map(|it| it.spec)
    };
    assert_eq!(target(false), Err(NoRollback::OnlyRestrictions(["https://shop.test/admin".into()].into())));
    assert_eq!(target(true), Ok(routed(1, &["/"])));
}

#[test]
fn an_old_task_stops_only_when_the_node_of_its_successor_confirms_that_it_runs() {
    let monitor = Duration::from_secs(60);
    let update = Some(UpdateConfig { order: UpdateOrder::StartFirst, monitor, ..UpdateConfig::default() });
    let mut world = proven(ServiceSpec { update, ..version(1) });
    world.deploy(ServiceSpec { update, ..version(2) });
    world.work();
    for (may_take_over, wanted) in [(false, 2), (true, 1)] {
        let mut task = Task::clone(world.view().tasks().find(|task| task.spec_version == 2).unwrap());
        task.status.container =
            Some(Box::new(ContainerStatus { monitored_ms: Some(0), may_take_over, ..Default::default() }));
        world.write(vec![Change::Update(task.into())]);
        world.wait(Duration::from_secs(10));
        assert_eq!((world.count(Task::is_wanted), state(&world)), (wanted, ReleaseState::RollingOut));
    }
}
