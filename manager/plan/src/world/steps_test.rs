//! Tests of `pre_start` steps.

use std::time::Duration;

use skep_model::{
    Change, Dependency, DependencyCondition, FailureAction, Mount, MountKind, NodeState, ObjectKey,
    PreStartStep, ServiceId, ServiceSpec, Task, TaskError, TaskErrorKind, TaskState, UpdateConfig,
    UpdateState, VolumeMount,
};

use super::fixture::{World, spec};
use crate::{Reconciler, Scheduler, Transition, cancelled_step};

const WEB: ServiceId = ServiceId::new(77);

fn version(tag: u32) -> ServiceSpec {
    let step = |word: &str| PreStartStep { command: vec![word.into()], ..PreStartStep::default() };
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
    assert!(
        Transition::back(&world.view(), &world.service(), version(1), Default::default(), world.now)
            .service()
            .pre_start
            .is_none()
    );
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
    assert_eq!(
        world.service().failed_steps().unwrap().failure.as_ref().unwrap().error.kind(),
        TaskErrorKind::StepLost
    );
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
    let home = view.wanted_in_slot(WEB, 1).find(|task| task.is_assigned()).unwrap().node;
    assert!(view.service_tasks(WEB.steps()).all(|task| task.node == home));
    let step = view.wanted_tasks(WEB.steps()).next().unwrap();
    assert_eq!(view.task_spec(step).unwrap().binding_volumes(WEB.steps(), 1), ["web-1"]);
}

fn after_failed_step(spec: ServiceSpec) -> World {
    let mut world = deployed(version(1));
    world.deploy(spec);
    world.work();
    world.report(TaskState::Failed, is_step);
    world.finish();
    world
}

#[test]
fn after_a_failed_step_scaling_stop_and_start_act_on_the_old_release() {
    let mut world = after_failed_step(version(2));
    let mut cluster = skep_model::Cluster::clone(world.view().cluster().unwrap());
    cluster.spec.task_history_per_slot = 0;
    world.write(vec![Change::Update(cluster.into())]);
    for replicas in [4, 0, 3] {
        let scaled = ServiceSpec { mode: spec(replicas).mode, ..version(2) };
        world.deploy(scaled);
        world.finish();
        assert_eq!((serving(&world, 1), world.running()), (replicas as usize, replicas as usize));
    }
    world.deploy(ServiceSpec { mode: spec(3).mode, ..version(3) });
    pass_steps(&mut world);
    assert_eq!((serving(&world, 3), world.running()), (3, 3));
}

#[test]
fn no_rollback_leads_to_a_release_whose_steps_have_not_succeeded() {
    let mut world = after_failed_step(version(2));
    for tag in 3..=4 {
        world.deploy(version(tag));
        world.work();
    }
    let good = world.rollback_target().unwrap();
    assert_eq!(good.task.container.image, "web:1");
    let back =
        Transition::back(&world.view(), &world.service(), good, Default::default(), world.now).service();
    assert_eq!((back.previous_spec, back.pre_start), (None, None));
}

#[test]
fn a_hung_step_of_an_earlier_release_is_named_and_can_be_stopped() {
    let mut world = deployed(version(1));
    for tag in 2..=3 {
        world.deploy(version(tag));
        world.work();
    }
    assert!(world.waits_for("a step of an earlier release: to end that, run \"skep job stop web\""));
    world.write(cancelled_step(&world.view(), &world.service(), world.now).unwrap());
    world.settle();
    world.work();
    pass_steps(&mut world);
    assert_eq!(serving(&world, 3), 2);

    world.deploy(version(4));
    world.work();
    world.write(cancelled_step(&world.view(), &world.service(), world.now).unwrap());
    world.finish();
    assert_eq!(
        world.service().failed_steps().unwrap().failure.as_ref().unwrap().error,
        TaskError::StepStopped
    );
    assert_eq!((world.running(), cancelled_step(&world.view(), &world.service(), world.now)), (2, None));
}

#[test]
fn dependants_wait_for_the_new_release_also_through_others_but_not_for_a_restart() {
    let dependant = |name: &str, on: &str, condition, tag: u32| {
        let depends_on = vec![Dependency { service: on.into(), condition, required: true }];
        ServiceSpec { name: name.into(), pre_start: Vec::new(), depends_on, ..version(tag) }
    };
    let images = |world: &World| {
        let view = world.view();
        let running = view.tasks().filter(|task| task.status.state == TaskState::Running);
        Vec::from_iter(running.map(|task| view.task_spec(task).unwrap().task.container.image.clone()))
    };
    for failure_action in [FailureAction::Pause, FailureAction::Rollback] {
        let mut world = World::new(3);
        let release = |world: &mut World, tag| {
            let update = Some(UpdateConfig { failure_action, ..UpdateConfig::default() });
            world.deploy(ServiceSpec { update, ..version(tag) });
            world.deploy_as(78, dependant("worker", "web", DependencyCondition::Healthy, tag));
            world.deploy_as(79, dependant("mailer", "worker", DependencyCondition::Started, tag));
            world.work();
        };
        release(&mut world, 1);
        pass_steps(&mut world);
        release(&mut world, 2);
        world.report(TaskState::Failed, is_step);
        world.finish();
        assert_eq!(images(&world), ["web:1"; 6], "{failure_action}");
        release(&mut world, 3);
        pass_steps(&mut world);
        assert_eq!(images(&world), ["web:3"; 6], "{failure_action}");

        world.deploy(version(4));
        let mut restarted = dependant("worker", "web", DependencyCondition::Healthy, 3);
        restarted.task.force_update = 1;
        world.deploy_as(78, restarted);
        world.finish();
        let update = world.view().service(ServiceId::new(78)).unwrap().update.clone().unwrap();
        assert_eq!(update.state, UpdateState::Completed);
        for replicas in [0, 2] {
            let worker = world.view().service(ServiceId::new(78)).cloned().unwrap();
            let scaled = ServiceSpec { mode: spec(replicas).mode, ..ServiceSpec::clone(&worker.spec) };
            world.deploy_as(78, scaled);
            world.finish();
        }
        assert_eq!(images(&world).iter().filter(|it| *it == "web:3").count(), 6, "a stop is no update");
    }
}

#[test]
fn tasks_that_wait_for_steps_get_no_node_when_their_service_is_removed() {
    let mut world = World::new(1);
    world.deploy(version(1));
    world.write(vec![Change::Remove { key: ObjectKey::Service(WEB), version: world.service().meta.version }]);
    world.write(Scheduler.plan(&world.view(), world.now).groups.concat());
    assert_eq!(world.count(|task| task.service == WEB && !task.is_assigned()), 2);
}

#[test]
fn a_dependant_that_gets_the_new_image_first_waits_a_moment_for_the_migration() {
    let in_stack = |mut spec: ServiceSpec| {
        spec.labels.insert(skep_model::STACK_LABEL.into(), "shop".into());
        spec
    };
    let worker = |tag| {
        let web =
            Dependency { service: "web".into(), condition: DependencyCondition::Started, required: true };
        in_stack(ServiceSpec {
            name: "worker".into(),
            pre_start: Vec::new(),
            depends_on: vec![web],
            ..version(tag)
        })
    };
    let has_new_code = |world: &World| {
        world.count(|task| task.service == ServiceId::new(78) && task.spec_version == 2 && task.is_assigned())
            > 0
    };
    for is_web_sent in [true, false] {
        let mut world = World::new(3);
        world.deploy(in_stack(version(1)));
        world.deploy_as(78, worker(1));
        pass_steps(&mut world);
        world.wait(Duration::from_secs(60));

        world.deploy_as(78, worker(2));
        world.work();
        world.wait(Duration::from_secs(5));
        assert!(!has_new_code(&world));
        if is_web_sent {
            world.deploy(in_stack(version(2)));
            world.work();
            world.report(TaskState::Failed, is_step);
        }
        world.wait(Duration::from_secs(60));
        world.finish();
        assert_eq!(has_new_code(&world), !is_web_sent);
    }
}
