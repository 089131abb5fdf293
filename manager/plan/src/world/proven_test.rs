//! Tests that healing and an operator's commands act on the release that has served.

use skep_model::{
    Change, Dependency, DependencyCondition, PreStartStep, RestartCondition, Service, ServiceId, ServiceSpec,
    TaskState, Timestamp, UpdateState,
};

use super::fixture::{World, is_to_run, spec};
use crate::{Reconciler, Transition, Updater};

fn version(tag: u32, replicas: u64) -> ServiceSpec {
    let mut spec = spec(replicas);
    spec.task.container.image = format!("web:{tag}");
    spec
}

fn migrating(tag: u32) -> ServiceSpec {
    ServiceSpec {
        pre_start: vec![PreStartStep { command: vec!["migrate".into()], ..PreStartStep::default() }],
        ..version(tag, 2)
    }
}

/// Version 1 has served, and the first task or step of this spec has failed.
fn failed(next: ServiceSpec) -> World {
    let mut world = World::new(2);
    world.deploy(version(1, 2));
    world.finish();
    world.deploy(next);
    world.report(TaskState::Shutdown, |task| !task.is_wanted());
    world.report(TaskState::Failed, is_to_run);
    world.finish();
    world
}

/// The image of each running task, with the number of restarts.
fn running(world: &World, id: u128) -> Vec<String> {
    let view = world.view();
    let tasks = view.service_tasks(ServiceId::new(id)).filter(|task| task.status.state == TaskState::Running);
    let specs = tasks.map(|task| &view.task_spec(task).unwrap().task);
    specs.map(|spec| format!("{}/{}", spec.container.image, spec.force_update)).collect()
}

/// Scales, stops, starts and restarts a service that is to stay at version 1.
fn operate(world: &mut World, id: u128) {
    let service = |world: &World| world.view().service(ServiceId::new(id)).cloned().unwrap();
    for replicas in [4, 0, 3] {
        world.deploy_as(
            id,
            ServiceSpec { mode: spec(replicas).mode, ..ServiceSpec::clone(&service(world).spec) },
        );
        world.finish();
        assert_eq!(running(world, id), vec!["web:1/0"; replicas as usize]);
    }
    world.write(Transition::restart(&world.view(), &service(world), world.now).changes());
    world.settle();
    assert_eq!(
        world.count(|task| !task.is_wanted() && task.status.state == TaskState::Running),
        1,
        "one at a time"
    );
    world.finish();
    assert_eq!(running(world, id), ["web:1/1"; 3]);
}

#[test]
fn after_a_failed_release_all_commands_act_on_the_proven_one() {
    for (next, steps) in [(version(2, 2), 0), (migrating(2), 1)] {
        let mut world = failed(next);
        assert_eq!(running(&world, 77), ["web:1/0"; 2]);
        operate(&mut world, 77);
        let service = world.service();
        assert_eq!(
            (world.update().state, &*service.spec.task.container.image),
            (UpdateState::Paused, "web:2")
        );
        assert_eq!(world.count(|task| task.service == service.id.steps()), steps);
        let back = world.rollback_target().unwrap();
        world.write(Transition::back(&world.view(), &service, back, Default::default(), world.now).changes());
        world.settle();
        assert_eq!((world.count(is_to_run), running(&world, 77)), (0, vec!["web:1/1".into(); 3]));
        assert_eq!(world.rollback_target(), None, "the failed release is none to return to");
    }
}

#[test]
fn a_failure_that_an_earlier_version_has_stored_is_understood() {
    let mut world = failed(migrating(2));
    world.migrate(Service { proven: 0, ..Service::clone(&world.service()) });
    operate(&mut world, 77);
}

#[test]
fn a_dependant_of_a_failed_release_keeps_its_own_old_one() {
    let worker = |tag| {
        let on =
            Dependency { service: "web".into(), condition: DependencyCondition::Healthy, required: true };
        ServiceSpec { name: "worker".into(), depends_on: vec![on], ..version(tag, 2) }
    };
    let mut world = World::new(2);
    for (tag, web) in [(1, version(1, 2)), (2, migrating(2))] {
        world.deploy(web);
        world.deploy_as(78, worker(tag));
        world.report(TaskState::Failed, |task| task.desired == TaskState::Complete);
        world.finish();
    }
    world.deploy_as(79, ServiceSpec { name: "added".into(), ..worker(2) });
    assert_eq!(world.count(|task| task.is_assigned() && is_to_run(task)), 0, "a new dependant waits too");
    operate(&mut world, 78);

    let mut eager = worker(3);
    eager.depends_on[0].condition = DependencyCondition::Started;
    world.deploy(version(3, 2));
    world.deploy_as(78, eager);
    world.report(TaskState::Shutdown, |task| !task.is_wanted() && !task.status.state.is_ended());
    world.report(TaskState::Starting, is_to_run);
    world.report(TaskState::Failed, |task| task.status.state == TaskState::Starting);
    world.finish();
    assert_eq!(running(&world, 78), ["web:1/1"; 2], "a start alone is not enough");
}

#[test]
fn a_release_that_was_replaced_before_it_had_served_is_skipped_by_a_rollback() {
    let mut world = World::new(2);
    for tag in 1..=3 {
        world.deploy(version(tag, 1));
        world.work();
    }
    world.finish();
    assert_eq!(world.service().proven, 3);
    assert_eq!(world.rollback_target(), Some(version(1, 1)));
}

#[test]
fn a_release_that_is_replaced_while_it_waits_for_its_steps_never_starts() {
    let mut world = World::new(2);
    for tag in 1..=4 {
        world.deploy(migrating(tag));
        assert_eq!(
            world.view().service_tasks(ServiceId::new(77)).filter(|task| task.is_assigned()).count(),
            0
        );
    }
}

#[test]
fn a_release_that_is_deployed_while_stopped_is_judged_too() {
    for (failures, proven) in [(2, 2), (3, 1)] {
        let mut world = World::new(1);
        for spec in [version(1, 1), version(1, 0)] {
            world.deploy(spec);
            world.finish();
        }
        world.deploy(version(2, 1));
        for _ in 0..failures {
            world.report(TaskState::Failed, is_to_run);
            world.wait(std::time::Duration::from_secs(5));
        }
        world.finish();
        assert_eq!((world.service().proven, running(&world, 77)), (proven, vec![format!("web:{proven}/0")]));
    }
}

/// A service that has never run was stopped during its update.
fn stopped_during_update() -> World {
    let mut world = World::new(1);
    for spec in [version(1, 2), version(2, 2), version(2, 0)] {
        world.deploy(spec);
    }
    world.report(TaskState::Shutdown, |task| !task.is_wanted() && !task.status.state.is_ended());
    world
}

#[test]
fn a_stop_and_a_start_complete_no_update_of_a_service_that_has_never_run() {
    for (outcome, state) in
        [(TaskState::Running, UpdateState::Completed), (TaskState::Failed, UpdateState::Paused)]
    {
        let mut world = stopped_during_update();
        world.deploy(version(2, 2));
        world.wait(std::time::Duration::from_secs(60));
        assert_eq!(world.update().state, UpdateState::Updating);
        world.report(outcome, is_to_run);
        world.wait(std::time::Duration::from_secs(60));
        assert_eq!(world.update().state, state);
    }
}

#[test]
fn a_start_under_a_leader_with_a_slower_clock_proves_no_release() {
    let mut world = stopped_during_update();
    world.now = Timestamp::from_nanos(world.update().started_at.as_nanos() - 2_000_000_000);
    world.deploy(version(2, 2));
    assert_eq!((world.update().state, world.service().proven), (UpdateState::Updating, 0));
    world.report(TaskState::Failed, is_to_run);
    assert_eq!((world.update().state, world.service().proven), (UpdateState::Paused, 0));
}

/// The orchestrator may have used up its share of a round for other services.
#[test]
fn an_update_does_not_complete_before_a_started_service_has_tasks() {
    let mut world = stopped_during_update();
    world.write(Transition::to(&world.view(), &world.service(), version(2, 2), world.now).changes());
    assert_eq!(Updater::default().plan(&world.view(), world.now).groups, Vec::<Vec<Change>>::new());
}

#[test]
fn a_release_that_never_gets_ready_takes_no_more_slots_than_its_parallelism() {
    let mut world = World::new(2);
    world.deploy(version(1, 3));
    world.finish();
    let work = |world: &mut World| {
        for _ in 0..2 {
            world.wait(std::time::Duration::from_secs(5));
            world.report(TaskState::Shutdown, |task| !task.is_wanted() && !task.status.state.is_ended());
            world.report(TaskState::Running, |task| is_to_run(task) && task.spec_version == 1);
        }
    };
    for (replicas, serving) in [(3, 2), (5, 4), (0, 0), (3, 2)] {
        world.deploy(version(2, replicas));
        work(&mut world);
        assert_eq!(world.running(), serving);
        world.report(TaskState::Failed, |task| task.status.state == TaskState::Running);
        work(&mut world);
        assert_eq!(world.running(), serving, "they have healed");
    }
}

#[test]
fn clients_reach_the_proven_release_on_its_own_networks() {
    let mut next = migrating(2);
    let networks = std::mem::take(&mut next.task.networks);
    let world = failed(next);
    assert_eq!(crate::reached_spec(&world.view(), &world.service()).task.networks, networks);
    assert_eq!(world.service().endpoint.vips.len(), 1);
}

#[test]
fn a_restart_goes_on_when_a_release_interrupts_it_and_fails() {
    let mut world = World::new(2);
    for (force_update, mut spec) in [(0, version(1, 2)), (1, version(1, 2)), (1, migrating(2))] {
        world.report(TaskState::Running, is_to_run);
        spec.task.force_update = force_update;
        world.deploy(spec);
    }
    world.report(TaskState::Failed, |task| task.desired == TaskState::Complete);
    world.finish();
    assert_eq!(running(&world, 77), ["web:1/1"; 2]);
}

#[test]
fn a_restart_brings_back_a_dead_task_while_the_newest_release_has_failed() {
    let without_restart = |mut spec: ServiceSpec| {
        spec.task.restart.condition = RestartCondition::None;
        spec
    };
    for next in [version(2, 2), migrating(2)] {
        let mut world = World::new(2);
        world.deploy(without_restart(version(1, 2)));
        world.finish();
        world.deploy(without_restart(next));
        world.report(TaskState::Shutdown, |task| !task.is_wanted());
        world.report(TaskState::Failed, is_to_run);
        world.finish();
        world.report(TaskState::Failed, |task| task.status.state == TaskState::Running);
        world.finish();
        assert_eq!(world.running(), 0);
        world.write(Transition::restart(&world.view(), &world.service(), world.now).changes());
        world.finish();
        assert_eq!(running(&world, 77), ["web:1/1"; 2]);
    }
}

#[test]
fn the_proven_spec_is_judged_again_if_it_is_down_after_a_failed_release() {
    for (works, wanted) in
        [(true, skep_model::ReleaseState::Proven), (false, skep_model::ReleaseState::Failed)]
    {
        let mut world = failed(version(2, 2));
        world.report(TaskState::Failed, |task| task.status.state == TaskState::Running);
        world.deploy(version(1, 2));
        for _ in 0..5 {
            world.wait(std::time::Duration::from_secs(10));
            world.report(if works { TaskState::Running } else { TaskState::Failed }, is_to_run);
        }
        assert_eq!(world.service().releases.wanted.state, wanted);
    }
}

#[test]
fn a_task_is_restarted_while_a_new_constraint_finds_no_node() {
    let mut world = World::new(2);
    let mut pinned = super::fixture::spec(1);
    world.deploy(pinned.clone());
    world.finish();
    pinned.task.placement.constraints.push("node.labels.disk==fast".into());
    world.deploy(pinned);
    world.report(TaskState::Failed, |task| task.status.state == TaskState::Running);
    world.finish();
    assert_eq!(world.running(), 1);
    world.change_node(2, |node| drop(node.spec.labels.insert("disk".into(), "fast".into())));
    world.finish();
    assert_eq!((world.running(), world.homes()), (1, vec![2]));
}
