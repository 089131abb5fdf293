//! Tests of one-off commands.

use std::time::Duration;

use skep_model::{
    Change, Mount, MountKind, NodeState, ObjectKey, OneOff, ServiceSpec, Task, TaskId, TaskState,
    VolumeMount, limits,
};

use super::fixture::{World, spec};
use crate::orchestration::one_offs::created;

fn with_mount(kind: MountKind) -> World {
    let mut spec = spec(1);
    spec.task.container.mounts.push(Mount { target: "/data".into(), kind, read_only: false });
    let mut world = World::new(3);
    world.deploy(spec);
    world.finish();
    world
}

fn run(world: &mut World, detached: bool) -> TaskId {
    let one_off = OneOff { detached, ..OneOff::default() };
    let (changes, id) = created(&world.view(), &world.service(), &one_off, world.now).unwrap();
    world.write(changes);
    world.settle();
    world.work();
    id
}

fn task(world: &World, id: TaskId) -> Task {
    Task::clone(world.view().task(id).unwrap())
}

#[test]
fn a_release_neither_stops_a_command_on_its_volume_nor_waits_for_it() {
    let mut world =
        with_mount(MountKind::Volume(VolumeMount { name: "data".into(), ..VolumeMount::default() }));
    let id = run(&mut world, true);
    let mut next = ServiceSpec::clone(&world.service().spec);
    next.task.container.image = "web:next".into();
    let service = world.deploy(next);
    world.work();
    world.wait(limits::ONE_OFF_WAIT);
    world.work();
    assert_eq!(task(&world, id).status.state, TaskState::Running);
    assert_eq!(
        world.count(|it| (it.service, it.spec_version, it.status.state) == (service, 2, TaskState::Running)),
        1
    );
    world.report(TaskState::Failed, |it| it.id == id);
    world.finish();
    assert_eq!((task(&world, id).desired, world.running()), (TaskState::Shutdown, 1));
}

#[test]
fn commands_run_beside_the_files_of_their_service_and_go_with_it() {
    let mut world = with_mount(MountKind::bind("/srv"));
    let ids = [run(&mut world, true), run(&mut world, true)];
    assert_eq!(world.count(|it| it.node == task(&world, ids[1]).node), 3);
    let service = world.service();
    world.write(vec![Change::Remove { key: ObjectKey::Service(service.id), version: service.meta.version }]);
    world.finish();
    assert_eq!(world.count(|_| true), 0);
}

#[test]
fn a_command_without_its_client_or_its_node_is_given_up() {
    let mut world = with_mount(MountKind::bind("/srv"));
    world.prepares = false;
    let [waiting, running] = [false, true].map(|detached| run(&mut world, detached));
    world.wait(Duration::from_secs(600));
    assert!(task(&world, waiting).is_wanted(), "a pull may take long");
    world.report(TaskState::Ready, |it| it.id == waiting);
    world.wait(limits::ONE_OFF_WAIT);
    assert_eq!([waiting, running].map(|id| task(&world, id).is_wanted()), [false, true]);
    world
        .change_node(task(&world, running).node.unwrap().value(), |node| node.status.state = NodeState::Down);
    assert_eq!(world.view().wanted_tasks(world.service().id.one_offs()).count(), 0);
}
