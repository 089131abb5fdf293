//! Tests of services that run once while others wait for their success.

use std::time::Duration;

use skep_model::{
    Availability, Change, Dependency, DependencyCondition, RestartCondition, STACK_LABEL, ServiceId,
    ServiceMode, ServiceSpec, Task, TaskState, UpdateState,
};

use super::fixture::{World, spec};
use crate::placement::scheduler::fixture::node;

const MIGRATE: ServiceId = ServiceId::new(77);
const WEB: ServiceId = ServiceId::new(78);

/// Deploys both, and lets the migration run for a minute.
fn release(world: &mut World, tag: u32, mode: ServiceMode) {
    let mut web = ServiceSpec { labels: [(STACK_LABEL.into(), "shop".into())].into(), ..spec(1) };
    web.task.container.image = format!("web:{tag}");
    let mut migrate = ServiceSpec { name: "migrate".into(), mode, ..web.clone() };
    migrate.task.restart.condition = RestartCondition::None;
    let condition = DependencyCondition::CompletedSuccessfully;
    web.depends_on.push(Dependency { service: migrate.name.clone(), condition, required: true });
    world.deploy_as(MIGRATE.value(), migrate);
    world.deploy_as(WEB.value(), web);
    world.work();
    world.wait(Duration::from_secs(60));
}

fn migrating(mode: ServiceMode) -> World {
    let mut world = World::new(1);
    release(&mut world, 1, mode);
    world
}

fn end(world: &mut World, state: TaskState) {
    world.report(state, |task| task.service == MIGRATE && task.status.state == TaskState::Running);
    world.finish();
}

fn running(world: &World) -> Vec<(ServiceId, u64)> {
    let runs = |task: &Task| task.is_wanted() && task.status.state == TaskState::Running;
    world.view().tasks().filter(|task| runs(task)).map(|task| (task.service, task.spec_version)).collect()
}

#[test]
fn a_drain_lets_it_finish() {
    let mut world = migrating(ServiceMode::default());
    world.write(vec![Change::Create(node(2).into())]);
    world.change_node(1, |node| node.spec.availability = Availability::Drain);
    world.finish();
    end(&mut world, TaskState::Complete);
    assert_eq!((running(&world), world.count(|_| true)), (vec![(WEB, 1)], 2));
}

#[test]
fn a_newer_release_waits_for_it_until_it_is_cancelled() {
    let mut world = migrating(ServiceMode::default());
    release(&mut world, 2, ServiceMode::default());
    assert_eq!(running(&world), [(MIGRATE, 1)]);
    world.write(crate::cancelled_tasks(&world.view(), &world.service(), world.now));
    world.work();
    assert_eq!(running(&world), [(MIGRATE, 2)]);
}

#[test]
fn a_late_failure_fails_its_release_but_does_not_hold_back_the_proven_one() {
    for mode in
        [ServiceMode::default(), ServiceMode::ReplicatedJob { max_concurrent: 1, total_completions: 1 }]
    {
        let mut world = migrating(mode);
        end(&mut world, TaskState::Complete);
        release(&mut world, 2, mode);
        end(&mut world, TaskState::Failed);
        assert!(mode.is_job() || world.update().state == UpdateState::Paused);
        for replicas in [0, 1] {
            let web = ServiceSpec::clone(&world.view().service(WEB).unwrap().spec);
            world.deploy_as(WEB.value(), ServiceSpec { mode: ServiceMode::Replicated { replicas }, ..web });
            world.finish();
        }
        assert_eq!(running(&world), [(WEB, 1)], "{mode:?}");
    }
}
