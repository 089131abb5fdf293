//! Tests that a running task stops only when its successor can take over.

use std::time::Duration;

use skep_model::{
    Availability, Change, Mount, MountKind, NodeId, NodeState, PortConfig, PortMode, Protocol, ServiceId,
    ServiceMode, ServiceSpec, Task, TaskState, UpdateConfig, UpdateOrder, UpdateState, VolumeMount,
    deadlines,
};

use super::fixture::{World, is_to_run, spec};
use crate::placement::scheduler::fixture::node;

fn web(order: UpdateOrder, parallelism: u64) -> ServiceSpec {
    ServiceSpec { update: Some(UpdateConfig { order, parallelism, ..UpdateConfig::default() }), ..spec(4) }
}

fn job() -> ServiceSpec {
    let mode = ServiceMode::ReplicatedJob { max_concurrent: 1, total_completions: 1 };
    ServiceSpec { name: "job".into(), mode, ..spec(1) }.normalized()
}

/// These services run on node 1, and node 2 has just joined.
fn on_one_of_two(specs: Vec<ServiceSpec>) -> World {
    let mut world = World::new(1);
    for (id, spec) in (77..).zip(specs) {
        world.deploy_as(id, spec);
    }
    world.work();
    world.write(vec![Change::Create(node(2).into())]);
    world
}

fn drain(world: &mut World) {
    world.change_node(1, |node| node.spec.availability = Availability::Drain);
}

fn shut_down(world: &mut World) {
    let now = world.now;
    world.change_node(1, |node| (node.status.shutting_down, node.status.since) = (true, now));
}

fn serves(task: &Task) -> bool {
    task.is_wanted() && task.status.state == TaskState::Running
}

fn is_stopping(task: &Task) -> bool {
    !task.is_wanted() && !task.status.state.is_ended()
}

fn serving(world: &World) -> [usize; 2] {
    [1, 2].map(|id| world.count(|task| serves(task) && task.node == Some(NodeId::new(id))))
}

fn state(world: &World) -> NodeState {
    world.view().node(NodeId::new(1)).unwrap().status.state
}

#[test]
fn drains_and_shutdowns_follow_the_order_and_the_parallelism() {
    let cases =
        [(UpdateOrder::StartFirst, 1, 4), (UpdateOrder::StopFirst, 1, 3), (UpdateOrder::StopFirst, 2, 2)];
    for (order, parallelism, wanted) in cases {
        for (leave, end) in [(drain as fn(&mut World), NodeState::Ready), (shut_down, NodeState::Down)] {
            let mut world = on_one_of_two(vec![web(order, parallelism)]);
            leave(&mut world);
            let mut least = 4;
            for _ in 0..6 {
                world.report(TaskState::Shutdown, is_stopping);
                least = least.min(world.count(serves));
                assert!(world.count(is_to_run) as u64 <= parallelism);
                world.report(TaskState::Running, is_to_run);
                world.wait(Duration::from_secs(5));
            }
            assert_eq!((least, serving(&world), state(&world)), (wanted, [0, 4], end), "{order:?}");
        }
    }
}

#[test]
fn nothing_stops_for_a_successor_that_its_node_rejects() {
    let update = |world: &mut World| {
        let mut next = spec(4);
        next.task.container.image = "missing".into();
        world.deploy(next);
    };
    for replace in [drain as fn(&mut World), update] {
        let mut world = on_one_of_two(vec![spec(4)]);
        world.prepares = false;
        replace(&mut world);
        for _ in 0..3 {
            world.report(TaskState::Rejected, |task| task.status.state == TaskState::Assigned);
            world.wait(Duration::from_secs(5));
            assert_eq!(serving(&world), [4, 0]);
        }
        assert!(world.service().update.as_ref().is_none_or(|update| update.state == UpdateState::Paused));
        world.change_node(1, |node| node.spec.availability = Availability::Active);
        assert_eq!(world.count(Task::is_wanted), 4);
    }
}

#[test]
fn a_drain_halts_when_successors_crash_but_a_shutdown_has_a_limit() {
    let mut world = on_one_of_two(vec![spec(4)]);
    shut_down(&mut world);
    for _ in 0..4 {
        world.report(TaskState::Shutdown, is_stopping);
        world.report(TaskState::Failed, is_to_run);
        world.wait(Duration::from_secs(5));
    }
    assert_eq!((serving(&world), state(&world)), ([3, 0], NodeState::Ready));
    world.wait(deadlines::SHUTDOWN_HANDOVER);
    world.finish();
    assert_eq!((serving(&world), world.count(Task::is_wanted), state(&world)), ([0, 4], 4, NodeState::Down));
}

#[test]
fn tasks_that_no_node_can_take_stop_once_that_is_certain() {
    let mut world = on_one_of_two(vec![spec(4)]);
    world.change_node(2, |node| node.status.state = NodeState::Unknown);
    drain(&mut world);
    assert_eq!(serving(&world), [4, 0]);
    world.change_node(2, |node| node.status.state = NodeState::Down);
    assert_eq!((serving(&world), world.count(Task::is_wanted)), ([0, 0], 4));
}

#[test]
fn jobs_finish_and_global_tasks_stop_last() {
    let shipper = ServiceSpec { name: "logs".into(), mode: ServiceMode::Global, ..spec(1) };
    let mut world = on_one_of_two(vec![spec(2), shipper, job()]);
    drain(&mut world);
    world.finish();
    assert_eq!(serving(&world), [2, 3]);
    world.report(TaskState::Complete, |task| task.desired == TaskState::Complete);
    assert_eq!((serving(&world), world.view().task_counts(ServiceId::new(79)).all), ([0, 3], 1));
}

#[test]
fn a_changed_job_waits_for_its_earlier_run_which_can_be_stopped() {
    let mut world = on_one_of_two(vec![job()]);
    let mut next = job();
    next.task.container.image = "web:2".into();
    world.deploy(next);
    world.finish();
    assert_eq!(
        (world.count(|_| true), crate::unfinished_tasks(&world.view(), &world.service()).len()),
        (1, 1)
    );
    world.write(crate::cancelled_tasks(&world.view(), &world.service(), world.now));
    world.settle();
    assert_eq!(world.count(Task::is_wanted), 0, "the first run has not ended");
    world.work();
    assert_eq!(world.count(|task| serves(task) && task.spec_version == 2), 1);
}

#[test]
fn a_service_keeps_serving_while_another_on_its_volume_stops() {
    let sharing = |name: &str, tag: u32| {
        let mut spec = ServiceSpec { name: name.into(), ..spec(1) };
        let kind = MountKind::Volume(VolumeMount { name: "media".into(), ..VolumeMount::default() });
        spec.task.container.mounts.push(Mount { target: "/media".into(), kind, read_only: false });
        spec.task.container.image = format!("web:{tag}");
        spec
    };
    let mut world = on_one_of_two(vec![sharing("worker", 1), sharing("web", 1)]);
    world.prepares = false;
    world.deploy_as(77, sharing("worker", 2));
    world.deploy_as(78, sharing("web", 2));
    world.prepares = true;
    world.wait(Duration::from_secs(25));
    for _ in 0..2 {
        assert_eq!((world.count(serves), world.count(is_stopping)), (1, 1));
        world.report(TaskState::Shutdown, is_stopping);
        assert_eq!((world.count(is_to_run), world.count(is_stopping)), (1, 0));
        world.report(TaskState::Running, is_to_run);
    }
    assert_eq!(world.count(|task| serves(task) && task.spec_version == 2), 2);
}

#[test]
fn a_slot_that_loses_both_tasks_of_a_handover_starts_one() {
    let mut world = World::new(1);
    world.deploy(spec(1));
    world.work();
    world.prepares = false;
    let mut next = spec(1);
    next.task.container.image = "web:2".into();
    world.deploy(next);
    world.write(vec![Change::Create(node(2).into())]);
    world.change_node(1, |node| node.status.state = NodeState::Down);
    assert_eq!(world.count(is_to_run), 1);
}

#[test]
fn at_a_shutdown_a_database_outlasts_the_job_that_may_need_it() {
    let mut world = on_one_of_two(vec![super::volumes_test::db("rows", 1), job()]);
    shut_down(&mut world);
    assert_eq!(serving(&world), [2, 0]);
    world.report(TaskState::Complete, |task| task.desired == TaskState::Complete);
    world.work();
    assert_eq!((serving(&world), state(&world)), ([0, 0], NodeState::Down));
}

#[test]
fn a_drain_does_not_wait_for_a_release_that_never_gets_ready() {
    let mut next = web(UpdateOrder::StartFirst, 0);
    let mut world = on_one_of_two(vec![next.clone()]);
    next.task.container.image = "web:2".into();
    world.deploy(next);
    drain(&mut world);
    world.report(TaskState::Running, |task| is_to_run(task) && task.spec_version == 1);
    world.wait(Duration::from_secs(5));
    assert_eq!(serving(&world), [0, 4]);
}

#[test]
fn the_forecast_of_a_drain_names_the_services_that_would_have_no_task() {
    let mut pinned = ServiceSpec { name: "pinned".into(), ..spec(2) };
    pinned.task.placement.constraints.push(format!("node.id=={}", NodeId::new(1)));
    let mut world = on_one_of_two(vec![spec(2), pinned, job()]);
    for (other, stranded) in
        [(NodeState::Ready, vec![78]), (NodeState::Unknown, vec![78]), (NodeState::Down, vec![77, 78])]
    {
        world.change_node(2, |node| node.status.state = other);
        let view = world.view();
        let found = crate::stranded_by_drain(&view, view.node(NodeId::new(1)).unwrap(), world.now);
        assert_eq!(Vec::from_iter(found.keys().map(|id| id.value())), stranded, "{other:?}");
    }
}

#[test]
fn start_first_stops_an_old_task_first_only_if_that_leaves_its_successor_no_node() {
    let replicated =
        ServiceSpec { mode: ServiceMode::Replicated { replicas: 2 }, ..web(UpdateOrder::StartFirst, 1) };
    let mut with_port = replicated.clone();
    with_port.endpoint.ports = vec![PortConfig {
        protocol: Protocol::Tcp,
        target: 80,
        published: 80,
        mode: PortMode::Host,
        address: None,
    }];
    let global = ServiceSpec { mode: ServiceMode::Global, ..with_port.clone() };
    let mut one_per_node = replicated;
    one_per_node.task.placement.max_replicas_per_node = 1;
    for (mut spec, nodes, stopped) in
        [(with_port.clone(), 2, 1), (with_port, 3, 0), (global, 2, 1), (one_per_node, 2, 1)]
    {
        let mut world = World::new(nodes);
        world.deploy(spec.clone());
        world.finish();
        let mut neighbour =
            ServiceSpec { name: "agent".into(), mode: ServiceMode::Global, ..web(UpdateOrder::StopFirst, 1) };
        neighbour.task.resources.reservations.memory_bytes = 6 << 30;
        world.deploy_as(78, neighbour);
        let mut too_large = spec.clone();
        too_large.task.resources.reservations.memory_bytes = 4 << 30;
        world.deploy(too_large);
        assert_eq!(world.count(is_stopping), 0, "it would not fit there either");
        spec.task.container.image = "web:2".into();
        let id = world.deploy(spec);
        assert_eq!(world.count(is_stopping), stopped);
        for _ in 0..4 {
            world.work();
            world.wait(Duration::from_secs(5));
            assert!(world.count(|task| task.service == id && serves(task)) >= 2 - stopped);
        }
        assert_eq!(world.update().state, UpdateState::Completed);
    }
}

#[test]
fn a_failure_counts_although_a_rotation_has_renumbered_the_release() {
    let mut spec = web(UpdateOrder::StopFirst, 1);
    let mut world = World::new(2);
    world.deploy(spec.clone());
    world.finish();
    spec.task.container.image = "web:2".into();
    world.deploy(spec);
    world.report(TaskState::Shutdown, is_stopping);
    let (view, service) = (world.view(), world.service());
    world.write(crate::Transition::rotate(&view, &service, &|_| {}, Default::default(), world.now).changes());
    assert!(world.service().spec_version > 2);
    world.report(TaskState::Failed, |task| task.spec_version == 2 && is_to_run(task));
    assert_eq!((world.update().state, world.count(serves)), (UpdateState::Paused, 3));
}

#[test]
fn the_forecast_of_a_drain_names_a_database_that_cannot_move() {
    let forecast = |world: &World| {
        let view = world.view();
        String::from_iter(
            crate::stranded_by_drain(&view, view.node(NodeId::new(3)).unwrap(), world.now).into_values(),
        )
    };
    let mut world = World::protected(None);
    assert_eq!(forecast(&world), "");
    world.set_state(1, NodeState::Down);
    world.change_node(2, |node| node.description.disk_full = true);
    assert!(forecast(&world).starts_with("no other node can take volume data"));

    let mut world = World::protected(None);
    let mut pinned = super::volumes_test::db("data", 1);
    pinned.task.placement.constraints.push(format!("node.id=={}", NodeId::new(3)));
    world.deploy(pinned);
    assert!(forecast(&world).starts_with("no other node"));
}

#[test]
fn a_host_shuts_down_after_it_has_copied_the_last_writes() {
    let state = |world: &World| world.view().node(NodeId::new(1)).unwrap().status.state;
    for answers in [true, false] {
        let mut world = World::running_on(&["data"], Some(super::groups_test::copies(1, true)));
        world.go_to(None);
        world.wait(Duration::from_secs(5));
        shut_down(&mut world);
        assert_eq!(world.step(), None, "the database still writes");
        world.wait(Duration::from_secs(5));
        world.work();
        assert_eq!(
            (world.step(), state(&world)),
            (Some((skep_model::VolumeStep::Copy, 1)), NodeState::Ready)
        );
        if answers {
            world.order_ends("");
            assert_eq!(world.group().copies[0].taken_at, world.now);
        } else {
            world.wait(skep_model::deadlines::SHUTDOWN_HANDOVER);
        }
        assert_eq!(state(&world), NodeState::Down);
    }
}

/// A single host that shuts down with a service, and a worker that depends on it.
fn shutdown_with_worker(have_data: [bool; 2]) -> World {
    let mut specs = [1, 2].map(|number| super::history_test::service(number, 1));
    specs[1].depends_on = vec![skep_model::Dependency {
        service: specs[0].name.clone(),
        condition: skep_model::DependencyCondition::Started,
        required: true,
    }];
    let mut world = World::new(1);
    for ((id, mut spec), has_data) in (1..).zip(specs).zip(have_data) {
        spec.mode = ServiceMode::Replicated { replicas: 1 };
        if has_data {
            spec.task.container.mounts = super::volumes_test::db(&spec.name, 1).task.container.mounts;
        }
        world.deploy_as(id, spec);
        world.finish();
    }
    shut_down(&mut world);
    world
}

#[test]
fn at_a_shutdown_a_service_outlasts_its_dependants_but_keeps_time_to_stop() {
    let stopping = |world: &World| {
        [1, 2].map(|id| world.count(|task| is_stopping(task) && task.service == ServiceId::new(id)))
    };
    for have_data in [[true, false], [true, true], [false, true], [false, false]] {
        let mut world = shutdown_with_worker(have_data);
        assert_eq!(stopping(&world), [0, 1], "{have_data:?}");
        world.report(TaskState::Shutdown, is_stopping);
        assert_eq!(stopping(&world), [1, 0], "{have_data:?}");

        let mut world = shutdown_with_worker(have_data);
        world.wait(deadlines::SHUTDOWN_HANDOVER / 2 + Duration::from_secs(1));
        assert_eq!((stopping(&world), state(&world)), ([1, 1], NodeState::Ready), "{have_data:?}");
    }
}

#[test]
fn a_constraint_that_is_gone_strands_nothing() {
    let (mut world, mut tied) = (World::new(2), spec(1));
    tied.task.placement.constraints.push(format!("node.id=={}", NodeId::new(1)));
    for (web, count) in [(tied, 1), (spec(1), 0)] {
        world.deploy(web);
        world.finish();
        let view = world.view();
        assert_eq!(
            crate::stranded_by_drain(&view, view.node(NodeId::new(1)).unwrap(), world.now).len(),
            count
        );
    }
}
