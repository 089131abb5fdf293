//! Tests of `pre_start` steps.

use std::time::Duration;

use skep_model::{
    FailureAction, Mount, MountKind, NodeState, ServiceId, ServiceSpec, Step, Task, TaskState, UpdateConfig,
    UpdateState, VolumeMount,
};

use super::fixture::{World, spec};

const WEB: ServiceId = ServiceId::new(77);

fn version(tag: u32) -> ServiceSpec {
    let step = |word: &str| Step { command: vec![word.into()], ..Step::default() };
    let mut spec = ServiceSpec { pre_start: vec![step("migrate"), step("seed")], ..spec(2) };
    spec.task.container.image = format!("web:{tag}");
    spec.task.restart.delay = Duration::ZERO;
    spec
}

fn is_step(task: &Task) -> bool {
    task.service == WEB.steps() && task.status.state == TaskState::Running
}

fn serving(world: &World, version: u64) -> usize {
    world.count(|task| {
        task.service == WEB
            && task.spec_version == version
            && task.is_wanted()
            && task.status.state == TaskState::Running
    })
}

fn pass_steps(world: &mut World) {
    for _ in 0..2 {
        world.work();
        assert_eq!(world.count(is_step), 1);
        world.report(TaskState::Complete, is_step);
    }
    world.finish();
}

fn deployed(spec: ServiceSpec) -> World {
    let mut world = World::new(3);
    world.deploy(spec);
    world.work();
    assert_eq!(serving(&world, 1), 0, "tasks wait for the steps");
    pass_steps(&mut world);
    world
}

#[test]
fn steps_run_once_for_each_version_and_not_for_restarts_or_rollbacks() {
    let mut world = deployed(version(1));
    world.deploy(version(2));
    world.work();
    assert_eq!((serving(&world, 1), serving(&world, 2)), (2, 0));
    pass_steps(&mut world);
    let mut restarted = version(2);
    restarted.task.force_update = 1;
    world.deploy(restarted);
    world.finish();
    assert_eq!((serving(&world, 3), world.count(|task| task.service == WEB.steps())), (2, 4));
    assert!(world.service().rolled_back_to(version(1), String::new(), world.now).0.pre_start.is_none());
}

#[test]
fn after_a_failed_step_the_old_version_serves_and_heals() {
    for (failure_action, state) in [
        (FailureAction::Pause, UpdateState::Paused),
        (FailureAction::Rollback, UpdateState::RollbackCompleted),
    ] {
        let update = Some(UpdateConfig { failure_action, ..UpdateConfig::default() });
        let mut world = deployed(version(1));
        world.deploy(ServiceSpec { update, ..version(2) });
        world.work();
        world.report(TaskState::Failed, is_step);
        world.finish();
        assert_eq!((world.update().state, serving(&world, 1)), (state, 2));
        world.report(TaskState::Failed, |task| task.status.state == TaskState::Running);
        world.finish();
        assert_eq!((world.running(), serving(&world, 2), world.count(is_step)), (2, 0, 0));
    }
}

#[test]
fn a_step_is_neither_stopped_for_a_newer_version_nor_repeated_after_its_node_is_lost() {
    let mut world = deployed(version(1));
    for tag in 2..=3 {
        world.deploy(version(tag));
        world.work();
    }
    assert_eq!(world.count(|task| is_step(task) && task.is_wanted() && task.spec_version == 200), 1);
    world.report(TaskState::Complete, is_step);
    world.work();
    let node = world.view().tasks().find(|task| is_step(task)).unwrap().node.unwrap();
    world.change_node(node.value(), |node| node.status.state = NodeState::Down);
    assert!(world.service().failed_steps().unwrap().to_string().contains("its result is unknown"));
    assert_eq!(world.view().wanted_tasks(WEB.steps()).count(), 0);
}

#[test]
fn steps_and_the_first_slot_share_their_volume() {
    let with_volume = |tag| {
        let mut spec = version(tag);
        let kind = MountKind::Volume(VolumeMount {
            name: "{{.Service.Name}}-{{.Task.Slot}}".into(),
            ..VolumeMount::default()
        });
        spec.task.container.mounts.push(Mount { target: "/data".into(), kind, read_only: false });
        spec
    };
    let mut world = deployed(with_volume(1));
    world.deploy(with_volume(2));
    world.work();
    let view = world.view();
    let home = view.wanted_in_slot(WEB, 1).find(|task| task.is_given()).unwrap().node;
    assert!(view.service_tasks(WEB.steps()).all(|task| task.node == home));
    let step = view.wanted_tasks(WEB.steps()).next().unwrap();
    assert_eq!(view.task_spec(step).unwrap().binding_volumes(WEB.steps(), 1), ["web-1"]);
}
